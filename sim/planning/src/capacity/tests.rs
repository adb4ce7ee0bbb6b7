//! Capacities against what the limits allow by arithmetic,
//! and scaled machines against unscaled ones.

use super::*;

fn file(machines: &str, workload: &str) -> WorkloadFile {
    WorkloadFile::parse("w.yaml", &format!("machines: {{ {machines} }}\nworkload: {{ keys: 500, {workload} }}"))
        .unwrap()
}

/// The median of three seeds, because one estimate varies by about 4% with the balance of the nodes.
fn capacity(file: &WorkloadFile) -> Saturation {
    let search = |seed| saturation::search(file, saturation::guess(file), seed, &Work::QUIET).unwrap().unwrap();
    let mut found = [1, 2, 3].map(search);
    found.sort_by(|one, other| one.capacity().total_cmp(&other.capacity()));
    found[1]
}

#[test]
#[ignore = "slow"]
fn each_resource_saturates_where_arithmetic_says() {
    // Three disks each log every write. Three links, less 6.4% for TCP, carry two copies of a write, and one of a large value that
    // is read. Four reads and a write take six copies, so well over 2,340 would mean that reads have displaced writes.
    // The upper bounds allow 3% for concurrent writes of one key, which share their copies.
    for (machines, mix, resource, expected) in [
        ("disk: 10MB/s, link: 1GB/s", "write: 1", "disk", 920.0..1_020.0),
        ("disk: 1GB/s, link: 10MB/s", "write: 1", "link", 1_300.0..1_450.0),
        ("link: 10MB/s", "read: 1", "link", 2_450.0..2_890.0),
        ("link: 10MB/s", "read: 4, write: 1", "link", 2_000.0..2_410.0),
    ] {
        let found = capacity(&file(machines, &format!("value_bytes: 10kB, mix: {{ {mix} }}")));
        assert!(
            found.bottleneck() == Some(resource) && expected.contains(&found.capacity()),
            "{machines}, {mix}: {found:?}"
        );
    }
}

#[test]
fn slower_machines_saturate_at_the_same_scaled_load() {
    let file = file("cores: 0.5, costs: { poll: 20us, message: 50us, engine_call: 50us }", "rate: 1");
    let [full, slowed] =
        [1e3, 4e3].map(|expected| saturation::measure(&file, Condition::Healthy, expected, 1).unwrap());
    assert_eq!([full, slowed].map(|found| (found.scale, found.bottleneck())), [(1, Some("CPU")), (4, Some("CPU"))]);
    assert!((slowed.goodput / full.goodput - 1.0).abs() < 0.15, "{full:?}\n{slowed:?}");
}

#[test]
fn a_workload_that_needs_every_replica_has_no_capacity_without_one() {
    let file = file("link: 100kB/s", "value_bytes: 1kB, consistency: { read: all, write: all }");
    assert_eq!(saturation::measure(&file, Condition::NodeDown, 60.0, 1).unwrap().goodput, 0.0);
}

#[test]
fn a_high_rate_on_idle_machines_has_the_latency_of_a_low_one() {
    let file = file("link: 10GB/s", "rate: 1");
    let p99 = |offered: f64| {
        let trial = Trial { condition: Condition::Healthy, offered, scale: 1, is_short: true };
        trial.run(&file, 1).unwrap().latency.unwrap().p99_micros
    };
    let [low, high] = [500.0, 40_000.0].map(p99);
    assert!(high < low * 3 / 2, "{low} us, and then {high} us");
}

#[test]
fn the_lowest_limit_decides_and_a_missed_load_ends_the_range() {
    let file = WorkloadFile::parse(
        "w.yaml",
        "cluster: { zones: { n1: a, n2: b, n3: c } }\nworkload: { keys: 5, rate: 250 }\ntargets: { p99: 10ms }",
    )
    .unwrap();
    let at = |offered: f64, p99_millis: u64| Point {
        offered,
        goodput: offered,
        failed_share: 0.0,
        is_served: true,
        p99_micros: Some(p99_millis * 1_000),
        is_p99_a_bound: false,
        utilisation: [0.1, 0.2, 0.9],
        rebuilding_share: 1.0,
    };
    let found = Saturation { goodput: 400.0, utilisation: [0.1, 0.2, 1.0], ..Saturation::default() };
    let curves = vec![
        curve(&file, Condition::Healthy, &found, vec![at(100.0, 5), at(300.0, 9), at(500.0, 9)]),
        curve(&file, Condition::NodeDown, &found, vec![at(100.0, 5), at(200.0, 11), at(300.0, 9)]),
    ];
    let mut report = Report { rate: file.rate, curves, ..Report::default() };
    report.set_limits(&file);
    assert_eq!((report.curves[0].within_targets, report.capacity, report.bottleneck), (300.0, 400.0, Some("CPU")));
    let advice = report.advice(&file, String::new());
    assert!(
        advice.recommendation.starts_with("Grow to about 9 nodes")
            && advice.recommendation.contains("with a node down")
    );
    assert!(advice.steps[0].1.contains("n4 HOST:PORT --zone a\nstormglass cluster add n5 HOST:PORT --zone b"));
    report.disk = Some(DiskLimit { capacity: 100.0, within_targets: 70.0 });
    report.set_limits(&file);
    assert_eq!((report.capacity, report.bottleneck), (100.0, Some("disk")));
    assert_eq!((report.sustainable, report.limited_by, report.finding()), (70.0, None, Finding::Misses));
}

#[test]
#[ignore = "slow"]
fn a_light_load_does_not_excuse_a_setting_that_misses_the_targets() {
    for (targets, remedy) in [("tolerates: { nodes: 2 }", "service and loss"), ("disk_space: 1kB", "for space")] {
        let text = format!(
            "machines: {{ link: 50kB/s }}\nworkload: {{ keys: 20, value_bytes: 1kB, rate: 5 }}\ntargets: {{ {targets} }}"
        );
        let file = WorkloadFile::parse("w.yaml", &text).unwrap();
        let report = report(&file, 1, false, &Work::QUIET).unwrap();
        let advice = report.advice(&file, String::new());
        assert!(report.sustainable > file.rate && advice.finding == Finding::Misses, "{report:?}");
        assert!(advice.recommendation.contains(remedy) && advice.steps.is_empty(), "{}", advice.recommendation);
    }
}

#[test]
fn a_tiered_disk_is_full_when_each_level_rewrites_its_distinct_keys() {
    let text = "cluster: { memtable_bytes: 2MiB, compaction: 'tiered,table_bytes=2MiB' }\nmachines: { disk: 20MB/s, memory: 8GB }\n\
                workload: { keys: 200, value_bytes: 100kB, mix: { write: 1 } }";
    let file = WorkloadFile::parse("w.yaml", text).unwrap();
    let limit = DiskLimit::of(&file, &disk_load(&file, &Work::QUIET).unwrap().unwrap()).unwrap();
    // A memtable has 21 writes, and a run of each further level four times as many. The log adds one copy.
    let distinct_share = |writes: f64| 200.0 * (1.0 - libm::exp(-writes / 200.0)) / writes;
    let copies = 1.0 + (0..7).map(|level| distinct_share(f64::from(21 << (2 * level)))).sum::<f64>();
    assert!((limit.capacity * copies * 100e3 / 20e6 - 1.0).abs() < 0.04, "{limit:?}, {copies}");
}
