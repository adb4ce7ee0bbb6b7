//! Plans round-trip through YAML: every library scenario, and arbitrary generated plans.

use std::collections::BTreeMap;
use std::path::Path;

use cluster::coordinator::Level;
use cluster::world::NodeId;
use proptest::prelude::*;
use proptest::sample::select;

use super::super::*;
use crate::history::OperationKind;

const MICROS: std::ops::Range<u64> = 1..TIME_MICROS_MAX;

fn nodes(count: u16) -> impl Strategy<Value = NodeId> {
    (1..=count).prop_map(NodeId)
}

fn latency() -> impl Strategy<Value = Latency> {
    (0..10_000_000_u64, prop_oneof![Just(0), 0..10_000_000_u64])
        .prop_map(|(median_micros, more)| Latency { median_micros, p99_micros: median_micros + more })
}

fn range(most: u64) -> impl Strategy<Value = TimeRange> {
    (1..=most, 0..=most)
        .prop_map(|(one, other)| TimeRange { least_micros: one.min(other).max(1), most_micros: one.max(other) })
}

/// Two or more disjoint groups of nodes and clients.
fn groups() -> impl Strategy<Value = Vec<Vec<Member>>> {
    let members = (0..3).flat_map(|index| [Member::Node(NodeId(index + 1)), Member::Client(index.into())]);
    Just(members.collect::<Vec<_>>()).prop_shuffle().prop_flat_map(|members| {
        (1..4_usize, 1..3_usize)
            .prop_map(move |(first, second)| vec![members[..first].to_vec(), members[first..first + second].to_vec()])
    })
}

fn weather() -> impl Strategy<Value = (Option<Latency>, Option<u32>, Option<u32>)> {
    let share = || prop::option::of(0..=WHOLE_PPM);
    (prop::option::of(latency()), share(), share()).prop_filter("has an effect", |(latency, loss, duplicate)| {
        latency.is_some() || loss.is_some() || duplicate.is_some()
    })
}

fn action() -> impl Strategy<Value = Fault> {
    let node = || prop_oneof![Just(NodeChoice::Any), nodes(3).prop_map(NodeChoice::Named)];
    let victims = prop_oneof![node().prop_map(Victims::One), Just(Victims::All)];
    let power = prop_oneof![Just(Power::Lost), Just(Power::Kept)];
    let again = prop::option::of((range(9_000_000), 1..100_u32).prop_map(|(after, times)| Again { after, times }));
    let signed = prop_oneof![-10_000_000_000..-1_i64, 1..10_000_000_000_i64];
    prop_oneof![
        groups().prop_map(|groups| Fault::Partition { groups }),
        groups().prop_map(|groups| Fault::PartitionOneWay { from: groups[0].clone(), to: groups[1].clone() }),
        node().prop_map(|node| Fault::Isolate { node }),
        (victims, power, range(9_000_000), again).prop_map(|(victims, power, down, again)| Fault::Crash {
            victims,
            power,
            down,
            again
        }),
        node().prop_map(|node| Fault::Pause { node }),
        node().prop_map(|node| Fault::Unmount { node }),
        (node(), 2..1_000_000_u32).prop_map(|(node, factor)| Fault::SlowDisk { node, factor }),
        (groups(), latency()).prop_map(|(groups, latency)| Fault::SlowLink {
            from: groups[0].clone(),
            to: groups[1].clone(),
            latency
        }),
        weather().prop_map(|(latency, loss_ppm, duplicate_ppm)| Fault::Network { latency, loss_ppm, duplicate_ppm }),
        (node(), signed).prop_map(|(node, by_micros)| Fault::ClockStep { node, by_micros }),
    ]
}

/// A fault within an hour.
fn fault() -> impl Strategy<Value = FaultEntry> {
    let at = (0..3_000_000_000_u64).prop_map(|micros| Start::At { micros });
    let every =
        (1_000_000..2_000_000_u64, 0..1_000_000_u64, 0..1_000_000_u64).prop_map(|(least, more, from_micros)| {
            let every = TimeRange { least_micros: least, most_micros: least + more };
            Start::Every { every, from_micros, until_micros: 3_000_000_000 }
        });
    (prop_oneof![at, every], prop::option::of(range(1_000_000)), action()).prop_map(|(times, lasts, action)| {
        let has_length = !matches!(action, Fault::Crash { .. } | Fault::ClockStep { .. });
        let needs_length = matches!(times, Start::Every { .. });
        let lasts = lasts.or(needs_length.then_some(TimeRange::fixed(7))).filter(|_| has_length);
        FaultEntry { times, lasts, action, is_on_leader: false }
    })
}

fn comparison(unit: Unit) -> impl Strategy<Value = Comparison> {
    let most = match unit {
        Unit::Count => u64::from(u32::MAX),
        Unit::Share => u64::from(WHOLE_PPM),
        Unit::Time => TIME_MICROS_MAX,
        Unit::Size => crate::yaml::units::BYTES_MAX,
    };
    let operator =
        select(vec![Operator::Equal, Operator::AtLeast, Operator::AtMost, Operator::MoreThan, Operator::LessThan]);
    (operator, 1..most).prop_map(move |(operator, bound)| Comparison { operator, bound, unit })
}

fn selection() -> impl Strategy<Value = Selection> {
    let kind = prop::option::of(select(OperationKind::ALL.to_vec()));
    let during = prop::option::of((0..1_000_000_000_u64, 1..1_000_000_000_u64)).prop_map(|window| {
        window.map(|(from_micros, length)| Window { from_micros, until_micros: from_micros + length })
    });
    let through = prop::sample::subsequence(vec![NodeId(1), NodeId(2), NodeId(3)], 0..=3);
    (kind, during, through).prop_map(|(kind, during, through)| Selection { kind, during, through })
}

/// Expectations, in the order in which the parser reads them.
fn expect() -> impl Strategy<Value = Vec<Check>> {
    let bound = |unit, metric| repeated(comparison(unit).prop_map(move |is| Check::Bound(metric, is)), 1);
    let availability = (selection(), comparison(Unit::Share)).prop_map(|(of, is)| Check::Availability { of, is });
    let latency = (selection(), 1..=WHOLE_PPM, comparison(Unit::Time)).prop_map(|(of, percentile_ppm, is)| {
        let kind = of.kind.or(Some(OperationKind::Read));
        Check::Latency { of: Selection { kind, ..of }, percentile_ppm, includes_failed: true, is }
    });
    let by_key = vec![
        bound(Unit::Count, Metric::LostWrites),
        bound(Unit::Count, Metric::StaleReads),
        bound(Unit::Count, Metric::Resurrections),
        bound(Unit::Count, Metric::MonotonicReads),
        bound(Unit::Count, Metric::ReadYourWrites),
        bound(Unit::Count, Metric::MonotonicWrites),
        bound(Unit::Count, Metric::WritesFollowReads),
        repeated(Just(Check::Linearizable(false)), 1),
        repeated(Just(Check::Converged), 1),
        repeated(availability, 2),
        repeated(latency, 2),
        bound(Unit::Share, Metric::WritesHeldBack),
        bound(Unit::Size, Metric::Memory),
        bound(Unit::Count, Metric::Unhealed),
        bound(Unit::Count, Metric::MissingRows),
    ];
    by_key.prop_map(|lists| lists.concat()).prop_filter("a plan expects something", |all| !all.is_empty())
}

fn repeated(one: impl Strategy<Value = Check> + 'static, most: usize) -> BoxedStrategy<Vec<Check>> {
    prop::collection::vec(one, 0..=most).boxed()
}

/// Any valid name: not empty, and without surrounding whitespace.
fn text() -> impl Strategy<Value = String> {
    let words = prop::collection::vec("[a-z#:'\"{}>|&*!%@`,-]{1,12}", 1..60).prop_map(|words| words.join(" "));
    prop_oneof!["(?s).{1,80}".boxed(), words.boxed()]
        .prop_map(|text| text.trim().to_string())
        .prop_filter("not empty", |text| !text.is_empty())
}

prop_compose! {
    fn cluster_plan()(
        // At least three nodes, so that every fault has a target.
        node_count in 3..=100_u16,
        replication in 1..=3_u16,
        power in 0..17_u32,
        durability in prop_oneof![
            Just(Durability::Always),
            Just(Durability::None),
            MICROS.prop_map(|micros| Durability::Interval { micros }),
        ],
        max_clock_offset_micros in MICROS,
        coordinator_timeout_micros in MICROS,
        wal_segment_bytes in 65_536..1_u64 << 30,
        memtable_bytes in 65_536..1_u64 << 30,
        compaction in select(vec![Compaction::Mixed, Compaction::Leveled, Compaction::Tiered, Compaction::LazyLeveled]),
        buggify in any::<bool>(),
    ) -> ClusterPlan {
        ClusterPlan {
            node_count,
            replication,
            partition_count: u32::from(node_count).next_power_of_two().max(1 << power),
            durability,
            max_clock_offset_micros,
            coordinator_timeout_micros,
            wal_segment_bytes,
            memtable_bytes,
            memory_bytes: wal_segment_bytes,
            compaction,
            order: Default::default(),
            buggify,
        }
    }
}

fn ground() -> impl Strategy<Value = (NetworkPlan, DiskPlan, Vec<ClockPlan>)> {
    let link = (groups(), weather()).prop_map(|(groups, (latency, loss_ppm, duplicate_ppm))| LinkPlan {
        from: groups[0].clone(),
        to: groups[1].clone(),
        latency,
        loss_ppm,
        duplicate_ppm,
    });
    let network = (latency(), 0..=WHOLE_PPM, 0..=WHOLE_PPM, prop::collection::vec(link, 0..3))
        .prop_map(|(latency, loss_ppm, duplicate_ppm, links)| NetworkPlan { latency, loss_ppm, duplicate_ppm, links });
    let survival = prop_oneof![Just(Survival::Random), Just(Survival::Nothing), Just(Survival::Everything)];
    let some = || prop::sample::subsequence(vec![NodeId(1), NodeId(2), NodeId(3)], 0..=3);
    let disk = (latency(), some(), latency(), survival).prop_map(|(latency, nodes, own, survival)| DiskPlan {
        latency,
        nodes: nodes.into_iter().map(|node| (node, own)).collect(),
        survival,
    });
    let clocks =
        (some(), -1_000_000_000..1_000_000_000_i64, -100_000..=100_000_i64).prop_map(|(nodes, skew, drift)| {
            nodes.into_iter().map(|node| ClockPlan { node, skew_micros: skew, drift_ppm: drift }).collect()
        });
    (network, disk, clocks)
}

fn per_kind<S: Strategy>(one: S) -> impl Strategy<Value = PerKind<S::Value>> {
    prop::array::uniform3(one).prop_map(|[read, write, delete]| PerKind { read, write, delete })
}

prop_compose! {
    fn workload_plan()(
        client_count in 3..10_000_u32,
        operations_per_second in 1..1_000_000_u64,
        client_timeout_micros in MICROS,
        key_count in 1..1_000_000_u32,
        distribution in prop_oneof![
            Just(KeyDistribution::Uniform),
            (1..=5_000_u32).prop_map(|exponent_thousandths| KeyDistribution::Zipf { exponent_thousandths }),
        ],
        mix in per_kind(100..1_000_u32),
        consistency in per_kind(select(vec![Level::Quorum, Level::LocalQuorum, Level::All, Level::Number(1)])),
        value_bytes_least in 16..1_000_u32,
        more_bytes in 0..1_000_u32,
        compressible in any::<bool>(),
        coordinators in select(vec![Coordinators::Any, Coordinators::Owners]),
        read_by in select(vec![ReadBy::Get, ReadBy::Scan]),
        read_all_one_in in 0..10_u32,
        remembers in any::<bool>(),
    ) -> WorkloadSettings {
        WorkloadSettings {
            client_count,
            duration_micros: 3_600_000_000,
            operations_per_second,
            client_timeout_micros,
            key_count,
            distribution,
            mix,
            consistency,
            value_bytes_least,
            value_bytes_most: value_bytes_least + more_bytes,
            compressible,
            coordinators,
            target: WorkloadKind::Rows,
            read_by,
            read_all_one_in,
            remembers,
            burst: 1,
            races: false,
            operations: Vec::new(),
        }
    }
}

fn zones() -> impl Strategy<Value = BTreeMap<NodeId, String>> {
    let zone = select(vec!["eu/a", "eu/b", "us", "null", "1"]).prop_map(str::to_string);
    prop::collection::btree_map(nodes(3), zone, 0..3)
}

fn listed() -> impl Strategy<Value = Vec<ListedOperation>> {
    let kind = select(OperationKind::ALL.to_vec());
    let operation = (0..3_600_000_000_u64, 0..3_u32, kind, 16..2_000_u32, prop::option::of(nodes(3)));
    let operation = operation.prop_map(|(at_micros, client, kind, bytes, through)| {
        let value_bytes = if kind == OperationKind::Write { bytes } else { 0 };
        ListedOperation { at_micros, client, kind, key: 0, value_bytes, through }
    });
    let operations = prop::collection::vec(operation, 1..20).prop_map(|mut operations| {
        operations.sort_by_key(|operation| operation.at_micros);
        operations
    });
    prop_oneof![Just(Vec::new()).boxed(), operations.boxed()]
}

fn plan() -> impl Strategy<Value = Scenario> {
    let words = (text(), text(), any::<u64>());
    let demands = (expect(), 0..5_u64, 0..1_000_u64, 0..1_000_u64);
    let workload = (workload_plan(), zones());
    (words, cluster_plan(), ground(), workload, listed(), prop::collection::vec(fault(), 0..6), demands).prop_map(
        |((name, about, seed), cluster, (network, disk, clocks), (workload, zones), listed, faults, demands)| {
            let (expect, few, torn_tails, interrupted) = demands;
            let plan = Scenario {
                name,
                about,
                file: "drawn.yaml".to_string(),
                seed,
                cluster,
                zones,
                network,
                disk,
                clocks,
                workload,
                faults,
                expect,
                at_least: PerKind { read: few, write: few, delete: few },
                at_least_recoveries: Recoveries { torn_tails, interrupted },
                ..crate::scenario::tests::accepted("")
            };
            if listed.is_empty() {
                return plan;
            }
            // The listed operations may lack a kind, and then no expectation may refer to it.
            let plan = plan.with_operations(listed);
            Scenario { expect: vec![Check::Converged], at_least: PerKind::default(), ..plan }
        },
    )
}

#[track_caller]
fn loads_equal(plan: &Scenario, comments: &[String]) {
    let text = plan.to_yaml(comments);
    let tree = crate::yaml::load::tree(&text).unwrap_or_else(|flaw| panic!("{flaw:?}\n{text}"));
    let loaded = Scenario::from_tree(&plan.file, &tree).unwrap_or_else(|notes| panic!("{notes:?}\n{text}"));
    assert_eq!(loaded, *plan, "{text}");
    assert!(plan.is_valid());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    #[test]
    fn any_plan_that_is_written_loads_to_an_equal_plan(plan in plan(), comment in "(?s).{0,40}") {
        loads_equal(&plan, &[comment]);
    }
}

#[test]
fn every_scenario_of_the_library_loads_to_an_equal_plan_when_it_is_written() {
    let entries = crate::scenario::tests::entries();
    assert!(entries.len() > 20);
    for entry in entries {
        loads_equal(&Scenario::load(Path::new(&entry.file)).expect("right"), &[]);
    }
}

#[test]
fn what_is_written_reads_like_a_scenario_and_has_its_comments_on_top() {
    let text = "name: a\nabout: b c\nworkload: { duration: 1s }\nat_least: { read: 0, write: 0 }\n\
                faults: [{ at: 1ms, crash: { node: n1, down: 5ms } }]\nexpect: { stale_reads: '>= 1' }\n";
    let plan = Scenario::parse("x.yaml", text).expect("right");
    let written = plan.to_yaml(&["seed 7\nreplay".to_string()]);
    let lines: Vec<&str> = written.lines().collect();
    assert_eq!(&lines[..5], ["# seed 7", "# replay", "name: \"a\"", "about: >-", "  b c"]);
    assert!(lines.contains(&"  - { at: 1ms, crash: { node: n1, power: lost, down: 5ms } }"), "{written}");
    assert!(lines.contains(&"  stale_reads: \">= 1\""), "{written}");
}

#[test]
fn a_plan_that_contradicts_itself_is_not_valid() {
    let plan = Scenario::parse("x.yaml", "name: a\nabout: b\nexpect: { converged: true }\n").expect("right");
    assert!(plan.is_valid());
    for wrong in [
        Scenario { expect: Vec::new(), ..plan.clone() },
        Scenario { cluster: ClusterPlan { replication: 4, ..plan.cluster.clone() }, ..plan.clone() },
        Scenario { name: " a".to_string(), ..plan.clone() },
    ] {
        assert!(!wrong.is_valid(), "{}", wrong.to_yaml(&[]));
    }
}
