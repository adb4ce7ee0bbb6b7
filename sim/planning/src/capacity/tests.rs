//! Capacities against what the limits allow by arithmetic,
//! and scaled machines against unscaled ones.

use super::*;

fn file(machines: &str, workload: &str) -> WorkloadFile {
    WorkloadFile::parse("w.yaml", &format!("machines: {{ {machines} }}\nworkload: {{ keys: 50, {workload} }}")).unwrap()
}

fn healthy(file: &WorkloadFile, offered: f64, scale: u64) -> Curve {
    let trial = Trial { condition: Condition::Healthy, offered, scale, is_short: false };
    curve(file, trial.condition, vec![point(trial, &trial.run(file, 1).unwrap(), 1.0)])
}

#[test]
fn each_resource_saturates_where_arithmetic_says() {
    // Three disks each log every write. Three links carry two copies of a write, and about 5/3 of a value that is read at quorum.
    for (machines, mix, resource, expected) in [
        ("disk: 10MB/s, link: 1GB/s", "write", "disk", 850.0..1_000.0),
        ("disk: 1GB/s, link: 10MB/s", "write", "link", 1_200.0..1_500.0),
        ("link: 10MB/s", "read", "link", 1_200.0..3_000.0),
    ] {
        let file = file(machines, &format!("value_bytes: 10kB, mix: {{ {mix}: 1 }}"));
        let curve = healthy(&file, 1.3 * expected.end, 10);
        assert!(curve.bottleneck == Some(resource) && expected.contains(&curve.capacity), "{machines}: {curve:?}");
    }
}

#[test]
fn slower_machines_saturate_at_the_same_scaled_load() {
    let file = file("cores: 1, costs: { poll: 40us, message: 100us, engine_call: 100us }", "rate: 1");
    let [full, slowed] = [1, 4].map(|scale| healthy(&file, 2_400.0, scale));
    assert_eq!([full.bottleneck, slowed.bottleneck], [Some("CPU"); 2]);
    assert!((slowed.capacity / full.capacity - 1.0).abs() < 0.15, "{full:?}\n{slowed:?}");
}

#[test]
fn the_lowest_limit_decides_and_a_missed_load_ends_the_range() {
    let file = WorkloadFile::parse("w.yaml", "workload: { keys: 5, rate: 250 }\ntargets: { p99: 10ms }").unwrap();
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
    let curves = vec![
        curve(&file, Condition::Healthy, vec![at(100.0, 5), at(300.0, 9)]),
        curve(&file, Condition::NodeDown, vec![at(100.0, 5), at(200.0, 11), at(300.0, 9)]),
    ];
    let mut report = Report { rate: file.rate, curves, ..Report::default() };
    report.set_limit(&file);
    let advice = report.advice(&file, String::new());
    assert!(
        advice.recommendation.starts_with("Grow to about 8 nodes")
            && advice.recommendation.contains("with a node down")
    );
    report.disk_capacity = Some(100.0);
    report.set_limit(&file);
    assert_eq!((report.sustainable, report.limited_by, report.finding()), (70.0, None, Finding::Misses));
}
