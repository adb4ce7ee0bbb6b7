//! The recommendation follows the disk's limits,
//! and the costs follow the reads, the cache and the compression.

use super::*;

fn file(machines: &str, workload: &str, targets: &str) -> WorkloadFile {
    let text = format!(
        "cluster: {{ memtable_bytes: 1MiB, memory_bytes: 4MiB, compaction: 'leveled,base_bytes=4MiB,table_bytes=2MiB' }}\n\
         machines: {{ {machines} }}\nworkload: {{ keys: 100k, value_bytes: 1kB, rate: 2k, {workload} }}\ntargets: {{ {targets} }}"
    );
    WorkloadFile::parse("w.yaml", &text).unwrap()
}

fn own(machines: &str, workload: &str) -> Choice {
    let file = file(machines, workload, "");
    Model::new(&file).unwrap().choice(&file.strategy, &Work::QUIET).unwrap()
}

#[test]
fn a_slower_disk_changes_the_recommendation_until_nothing_fits() {
    let fast = report(&file("disk: 1GB/s", "", ""), &Work::QUIET).unwrap();
    assert_eq!(fast.recommended, Some(0));
    let slow = format!("disk: {}", fast.choices[0].bytes_per_second as u64);
    let changed = report(&file(&slow, "", ""), &Work::QUIET).unwrap();
    let chosen = &changed.choices[changed.recommended.unwrap()];
    assert_eq!(changed.choices[0].misses, ["throughput"]);
    assert!(chosen.utilisation.unwrap() <= 0.7 && chosen.peak_bytes > changed.choices[0].peak_bytes, "{chosen:?}");
    let cramped = file(&slow, "", &format!("disk_space: {}", chosen.peak_bytes - 1));
    let advice = report(&cramped, &Work::QUIET).unwrap().advice(&cramped, String::new());
    assert!(
        advice.finding == Finding::Misses
            && advice.recommendation.starts_with("No strategy")
            && advice.steps.is_empty()
    );
}

#[test]
fn reads_cost_iops_unless_they_are_cached() {
    let uniform = own("iops: 100", "");
    // Half of 2,000 requests are reads, which ask two of three nodes. The cache holds 3% of the data.
    assert!((620.0..820.0).contains(&uniform.iops) && uniform.misses == ["IOPS"], "{uniform:?}");
    assert_eq!(own("memory: 1GB", "").disk_reads_per_read, 0.0);
}

#[test]
fn compactions_read_from_the_disk_only_if_the_tables_exceed_the_memory() {
    let [small, large] = ["memory: 50MB", "memory: 1GB"].map(|memory| own(memory, "mix: { write: 1 }"));
    let written = 2_000.0 * 1_016.0 * large.write_amplification;
    assert!(
        (large.bytes_per_second / written - 1.0).abs() < 0.01 && small.bytes_per_second > 1.5 * written,
        "{small:?}"
    );
}

#[test]
fn larger_tables_do_not_change_the_cost_of_tiered_merges() {
    let file = file("", "", "");
    let model = Model::new(&file).unwrap();
    for text in ["tiered,table_bytes=256KiB", "lazy-leveled,table_bytes=256KiB"] {
        let options = Options { strategy: cluster::config::parse_compaction(text).unwrap(), ..model.options.clone() };
        let exact = sustained(&model.workload, &options, &model.measures, &|| true).unwrap();
        let coarse = model.tree(&options.strategy, &Work::QUIET).unwrap();
        assert!((coarse.written_bytes / exact.written_bytes - 1.0).abs() < 0.01, "{exact:?}, {coarse:?}");
    }
}

#[test]
fn a_recommendation_sets_memory_only_if_the_file_does() {
    let steps = |file: &WorkloadFile| report(file, &Work::QUIET).unwrap().advice(file, String::new()).steps;
    let plain = WorkloadFile::parse("w.yaml", "workload: { keys: 1k }").unwrap();
    assert_eq!(steps(&plain)[0].1, "compaction: leveled,fanout=10");
    assert!(steps(&file("", "", ""))[0].1.ends_with("memtable_bytes: 1MiB\nmemory_bytes: 4MiB"));
}

#[test]
fn compression_shrinks_the_tables() {
    let ratio = own("", "compressible: 50%").peak_bytes as f64 / own("", "").peak_bytes as f64;
    assert!((0.45..0.65).contains(&ratio), "{ratio}");
}

#[test]
fn a_node_reads_every_strategy_as_it_was_modelled() {
    let own = cluster::config::parse_compaction("leveled,fanout=7,levels=5,table_bytes=1MB").unwrap();
    for strategy in strategies(&own) {
        assert_eq!(cluster::config::parse_compaction(&strategy_text(&strategy)), Ok(strategy));
    }
}

#[test]
fn the_sizes_of_a_strategy_have_units() {
    let text = strategy_text(&cluster::config::parse_compaction("leveled,base_bytes=4MiB,table_bytes=2MB").unwrap());
    assert!(text.contains("base_bytes=4MiB") && text.contains("table_bytes=2MB"), "{text}");
}

#[test]
fn the_space_of_a_tiered_tree_is_that_of_a_much_longer_simulation() {
    let file = file("", "", "");
    let tiered = cluster::config::parse_compaction("tiered,levels=6").unwrap();
    let mut model = Model::new(&file).unwrap();
    let reported = model.choice(&tiered, &Work::QUIET).unwrap().peak_bytes as f64;
    let early = model.tree(&tiered, &Work::QUIET).unwrap().peak_bytes as f64;
    model.workload.overwrites *= 30;
    let late = model.tree(&tiered, &Work::QUIET).unwrap().peak_bytes as f64;
    assert!(late > 2.0 * early && (reported / late - 1.0).abs() < 0.03, "{early}, {late}, {reported}");
}

#[test]
fn a_node_relieves_only_its_own_zone() {
    let keys = |cluster: &str| {
        let file =
            WorkloadFile::parse("w.yaml", &format!("cluster: {{ {cluster} }}\nworkload: {{ keys: 1000 }}")).unwrap();
        Model::new(&file).unwrap().node.keys
    };
    // Four new nodes hold 49, 41, 53 and 49 of the 64 partitions.
    assert_eq!(keys("nodes: 4"), 829);
    assert_eq!(keys("nodes: 4, zones: { n1: eu/a, n2: eu/b, n3: eu/c, n4: eu/a }"), 1_000);
}
