//! What a workload file accepts, where its values come from,
//! and how it is refused.

use super::*;

fn parse(text: &str) -> Result<WorkloadFile, String> {
    let profile = Profile {
        rate: Some(70),
        keys: 900,
        zipf_exponent: 0.8,
        mix: [900, 100, 0],
        value_bytes: Some(400),
        ..Profile::default()
    };
    read::read("w.yaml", text, &|source| {
        if source == "t.csv" { Ok(profile.clone()) } else { Err("no such file".to_string()) }
    })
}

#[test]
fn sizes_counts_and_kinds_have_the_spellings_of_the_other_readers() {
    let file = parse(
        "cluster: { compaction: { kind: lazy-leveled, runs: 6 } }\nmachines: { link: 1MB, iops: 10k }\n\
         workload: { rate: 10k, keys: { count: 1G, distribution: zipf }, value_bytes: 1MB, target: linearizable }",
    )
    .unwrap();
    assert_eq!((file.rate, file.keys, file.value_bytes(), file.zipf_exponent()), (1e4, 1_000_000_000, 1e6, 0.99));
    assert_eq!(Ok(file.strategy), cluster::config::parse_compaction("lazy_leveled,runs=6"));
    assert_eq!(file.kind_options, " --conflict linearizable");
    assert_eq!(file.scenario.load.machines[0].resources.iops, 10_000);
    assert_eq!(parse("workload: { keys: 5, target: siblings }").unwrap().kind_options, " --conflict siblings");
}

#[test]
fn the_file_overrides_its_source_key_by_key() {
    let file = parse("workload: { from: t.csv, keys: 5M, rate: 2k/s }").unwrap();
    assert_eq!((file.keys, file.rate), (5_000_000, 2_000.0));
    assert_eq!((file.zipf_exponent(), file.value_bytes(), file.shares()), (0.8, 400.0, [0.9, 0.1, 0.0]));
}

#[test]
fn a_scenario_is_a_workload_file_whose_test_keys_are_named() {
    let file = parse(
        "name: a\nabout: b\nworkload: { duration: 5s, rate: 9/s, value_bytes: 20, keys: { count: 8 } }\n\
         faults: [{ at: 1s, isolate: { node: n1 } }]\nexpect: { lost_writes: 0 }",
    )
    .unwrap();
    assert!(file.scenario.faults.is_empty());
    assert_eq!(file.notes, ["These keys direct a test, and no report uses them: faults, expect, workload.duration."]);
    assert_eq!(file.targets.tolerates, [(Domain::Node, 1)]);
}

#[test]
fn a_calibration_gives_the_defaults_of_every_machine() {
    let calibration = "calibration: { cores: 8, sync: 3ms, costs: { poll: 0.25us, kilobyte: 0, log_kilobyte: 1.5us } }";
    let machines = "machines: [{ link: 1MB }, { nodes: [n2], cores: 0.15, costs: { poll: 400ns } }]";
    let file = parse(&format!("workload: {{ keys: 5, rate: 1, value_bytes: 20 }}\n{machines}\n{calibration}")).unwrap();
    let processors = file.scenario.load.machines.iter().map(|machine| machine.resources);
    let processors: Vec<_> =
        processors.map(|cpu| (cpu.cores, cpu.poll_micros, cpu.message_micros, cpu.kilobyte_micros)).collect();
    assert_eq!(processors, [(8_000, 250, 5_000, 0), (150, 400, 5_000, 0)]);
    assert_eq!(
        (&file.disk_kilobyte_nanos[..], file.scenario.disk.latency.median_micros),
        (&[[1_500, 0]; 2][..], 3_000)
    );
    assert_eq!(file.notes, ["machines[1].costs overrides the calibration's."]);
    let alone = parse(&format!("workload: {{ keys: 5 }}\n{calibration}")).unwrap();
    assert_eq!((alone.lowest_limit(|machine| machine.cores), alone.has_default_costs), (Some(8_000), false));
}

#[test]
fn a_small_machine_has_a_small_engine() {
    let cluster = parse("workload: { keys: 5 }\nmachines: { memory: 256MiB }").unwrap().scenario.cluster;
    assert_eq!((cluster.memory_bytes, cluster.memtable_bytes), (64 << 20, 16 << 20));
}

#[test]
fn a_wrong_file_is_refused_with_its_line_and_cause() {
    for (text, cause) in [
        ("workload: { keys: 1B }", "write 1G for billions"),
        ("workload: { keys: 250.000 }", "w.yaml:1: the dot in `250.000` may separate thousands"),
        ("workload: { keys: { count: 1.000 } }", "write 1000"),
        ("workload:\n  keys: 5\n  rate: 20.000/s", "w.yaml:3: the dot"),
        ("workload: { rate: 5/s }", "'keys' is missing"),
        (
            "workload: { keys: 5 }\ntarget: { p99: 5ms }",
            "w.yaml:2: unknown key 'target' in the workload file; did you mean 'targets'?",
        ),
        ("workload: { keys: 5 }\ntargets: { p99: 5 }", "w.yaml:2: targets.p99: '5' is not a duration"),
        ("workload: { keys: 5 }\ntargets: { staleness: { after: 0s, share: 1% } }", "at least 1us"),
        ("workload: { keys: 5 }\ntargets: { tolerates: { data_centres: 1 } }", "has 1 data centre"),
        ("workload: { keys: 5 }\ncluster: { nodes: 2, replication: 3 }", "w.yaml:2: cluster.replication"),
        ("workload: { keys: 5 }\ncluster: { compaction: fifo }", "expected leveled, tiered or lazy-leveled"),
        ("workload: { keys: 5, keyspace: 'a; reboot' }", "not a keyspace's name"),
        ("workload: { keys: 5, target: settings }", "a report takes"),
        ("workload:\n  from: gone.csv", "w.yaml:2: workload.from: cannot be read: no such file"),
        ("workload: { keys: 5 }\nmachines: { cores: 0 }", "w.yaml:2: machines.cores: '0' is not a number from 0.01"),
        ("workload: { keys: 5 }\nmachines: { costs: { poll: 1us } }", "costs need `cores`"),
        ("workload: { keys: 5 }\nmachines: { cores: 1, costs: { poll: 2s } }", "machines.costs.poll"),
        ("workload: { keys: 5 }\ncalibration: { costs: { pol: 1us } }", "did you mean 'poll'?"),
        ("name:\u{a0}a\nworkload: { keys: 5 }", "w.yaml:1: this line has a no-break space"),
        ("\n", "it needs at least `workload"),
        ("workload: [5]", "expected a map"),
    ] {
        let error = parse(text).unwrap_err();
        assert!(error.contains(cause), "{text}: {error}");
    }
}

#[test]
fn a_link_may_be_given_in_bits() {
    for link in ["2.5Gbit/s", "2.5Gb/s", "2500 Mbps", "312.5MB/s"] {
        let file = parse(&format!("workload: {{ keys: 5 }}\nmachines: {{ link: {link} }}")).unwrap();
        assert_eq!(file.lowest_limit(|machine| machine.link_bytes_per_second), Some(312_500_000), "{link}");
    }
}
