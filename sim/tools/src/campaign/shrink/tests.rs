//! Tests the shrinker on synthetic failures with a known minimum: what it keeps and removes, that it does not
//! switch to a different failure, and that the result is independent of the number of jobs.

use std::collections::BTreeSet;

use cluster::world::NodeId;

use super::*;
use crate::campaign::fixtures::{plan, read};
use crate::history::OperationKind;
use crate::scenario::{Condition, Cue, FaultEntry, ResolvedFault, Start};
use crate::world::FileOperation;

const LINES: &str = "cluster: { nodes: 5, durability: interval 10ms }\n\
    network: { latency: { median: 1ms, p99: 9ms }, loss: 1%, duplicate: 1%, links: [{ from: [n1], to: [n2], loss: 2% }] }\n\
    disk: { latency: { median: 80us, p99: 2ms }, nodes: [{ node: n3, latency: 9ms }] }\n\
    clocks: [{ node: n1, skew: 1s }, { node: n4, drift: 50ppm }]\n\
    workload: { clients: 8, duration: 40s, rate: 100/s, keys: { count: 32, distribution: { zipf: 0.9 } } }\n\
    faults:\n\
    \x20 - { every: 1s..3s, until: 35s, for: 500ms, isolate: { node: any } }\n\
    \x20 - { every: 2s..5s, until: 35s, crash: { node: any, down: 100ms..900ms } }\n\
    \x20 - { at: 12s, for: 8s, partition: [[n1, n2], [n3, n4, n5]] }\n\
    \x20 - { at: 14s, for: 2s, slow_disk: { node: n2, by: 50 } }\n";

fn bounds(jobs: usize) -> Bounds {
    Bounds { runs: 20_000, deadline: None, jobs }
}

/// A plan's operations: the listed ones, or 1% of the generated ones, spread over its keys and clients.
fn sent(plan: &Scenario) -> Vec<ListedOperation> {
    let workload = &plan.workload;
    if !workload.operations.is_empty() {
        return workload.operations.clone();
    }
    let count = workload.duration_micros * workload.operations_per_second / 1_000_000 / 10;
    let operation = |number: u64| ListedOperation {
        at_micros: workload.duration_micros * number / count,
        client: (number % u64::from(workload.client_count)) as u32,
        kind: if number.is_multiple_of(2) { OperationKind::Write } else { OperationKind::Read },
        key: (number % u64::from(workload.key_count)) as u32,
        value_bytes: if number.is_multiple_of(2) { 40 } else { 0 },
        through: None,
    };
    (0..count).map(operation).collect()
}

fn trial(fails: bool, part: &str, plan: &Scenario) -> Trial {
    Trial {
        judgement: if fails { Judgement::Fails } else { Judgement::Holds },
        signature: fails.then(|| Signature::single(part)),
        operations: sent(plan),
        evidence: Evidence::default(),
    }
}

fn failing_with(symptoms: &[&str], plan: &Scenario) -> Trial {
    let signature = serde_json::from_value(symptoms.into()).expect("a signature is a list of symptoms");
    Trial { signature: Some(signature), ..trial(true, "", plan) }
}

/// The nodes that crash.
fn crashed(plan: &Scenario) -> BTreeSet<NodeId> {
    let victims = plan.fault_schedule(plan.seed).into_iter().flat_map(|fault| match fault.injection {
        ResolvedFault::Crash { victims, .. } => victims.into_iter().map(|victim| victim.node).collect(),
        _ => Vec::new(),
    });
    victims.collect()
}

/// Loses a write that is made during a partition and read afterwards. Needs two nodes.
fn cut(plan: &Scenario) -> Trial {
    let cuts = plan.fault_schedule(plan.seed);
    let cut = cuts.iter().find(|fault| matches!(fault.injection, ResolvedFault::Partition { .. }));
    let fails = cut.is_some_and(|cut| {
        let (from, until) = (cut.at_micros, cut.until_micros.unwrap_or(plan.workload.duration_micros));
        let sent = sent(plan);
        let during = |operation: &&ListedOperation| (from..until).contains(&operation.at_micros);
        let written = sent.iter().filter(during).any(|operation| operation.kind == OperationKind::Write);
        written && sent.iter().any(|operation| operation.at_micros >= until && operation.kind == OperationKind::Read)
    });
    trial(fails, "lost_writes", plan)
}

#[test]
fn of_much_weather_one_partition_one_write_and_one_read_are_left() {
    let shrunk = minimize(&plan("x.yaml", LINES), 1, &bounds(2), &cut, &mut |_| ()).expect("the plan fails");
    let text = shrunk.scenario.to_yaml(&[]);
    assert_eq!((shrunk.after.faults, shrunk.after.operations), (1, 2), "{text}");
    assert!(shrunk.before.faults > 20 && shrunk.before.operations == 400, "{:?}", shrunk.before);
    let Scenario { cluster, network, disk, clocks, workload, .. } = &shrunk.scenario;
    assert_eq!((cluster.node_count, cluster.durability), (2, crate::scenario::Durability::Always), "{text}");
    assert_eq!((network.loss_ppm, network.duplicate_ppm, network.links.len()), (0, 0, 0), "{text}");
    assert_eq!((disk.nodes.len(), clocks.len(), workload.key_count), (0, 0, 1), "{text}");
    assert!(workload.duration_micros < 10_000_000, "{text}");
    assert!(!shrunk.bounded && shrunk.scenario.is_valid(), "{text}");
    assert_eq!(cut(&shrunk.scenario).judgement, Judgement::Fails);
}

#[test]
fn however_many_cores_try_ahead_the_same_is_left_after_as_many_runs() {
    let shrunk = [1, 2, 5].map(|jobs| {
        let shrunk = minimize(&plan("x.yaml", LINES), 1, &bounds(jobs), &cut, &mut |_| ()).expect("the plan fails");
        (shrunk.scenario, shrunk.runs)
    });
    assert_eq!(shrunk[0], shrunk[1]);
    assert_eq!(shrunk[0], shrunk[2]);
}

#[test]
fn faults_that_a_seed_draws_are_split_into_those_that_mattered() {
    // Two different nodes must crash.
    let two_crash = |plan: &Scenario| trial(crashed(plan).len() >= 2, "stale_reads", plan);
    let shrunk = minimize(&plan("x.yaml", LINES), 3, &bounds(2), &two_crash, &mut |_| ()).expect("the plan fails");
    assert_eq!((shrunk.after.faults, shrunk.scenario.cluster.node_count), (2, 2), "{}", shrunk.scenario.to_yaml(&[]));
}

#[test]
fn a_smaller_plan_that_fails_in_another_way_is_not_taken() {
    // Removing the partition, or too many nodes, causes a different failure.
    let slippery = |plan: &Scenario| {
        let partitions =
            |fault: &crate::scenario::Occurrence| matches!(fault.injection, ResolvedFault::Partition { .. });
        let cut = plan.fault_schedule(plan.seed).iter().any(partitions);
        trial(true, if cut && plan.cluster.node_count >= 4 { "lost_writes" } else { "panic at x.rs:1" }, plan)
    };
    let shrunk = minimize(&plan("x.yaml", LINES), 1, &bounds(2), &slippery, &mut |_| ()).expect("the plan fails");
    assert_eq!(shrunk.signature, Signature::single("lost_writes"));
    assert_eq!((shrunk.after.faults, shrunk.after.nodes), (1, 4), "{}", shrunk.scenario.to_yaml(&[]));
}

#[test]
fn where_a_smaller_plan_fails_with_another_seed_only_that_seed_is_taken() {
    // With fewer than five nodes, only every third seed fails.
    let moody =
        |plan: &Scenario| trial(plan.cluster.node_count == 5 || plan.seed.is_multiple_of(3), "lost_writes", plan);
    let shrunk = minimize(&plan("x.yaml", LINES), 1, &bounds(2), &moody, &mut |_| ()).expect("the plan fails");
    assert!(shrunk.scenario.seed.is_multiple_of(3) && shrunk.after.nodes == 1, "{}", shrunk.scenario.to_yaml(&[]));
}

#[test]
fn a_bound_on_runs_is_kept_and_what_is_there_by_then_still_fails() {
    for runs in [1, 10, 100] {
        let counted = std::sync::atomic::AtomicU64::new(0);
        let counting = |plan: &Scenario| {
            counted.fetch_add(1, std::sync::atomic::Ordering::SeqCst);
            cut(plan)
        };
        let bounds = Bounds { runs, ..bounds(1) };
        let shrunk = minimize(&plan("x.yaml", LINES), 1, &bounds, &counting, &mut |_| ()).expect("the plan fails");
        assert!(shrunk.bounded && shrunk.runs <= runs + 3, "{} of {runs}", shrunk.runs);
        assert_eq!(cut(&shrunk.scenario).judgement, Judgement::Fails);
        // Each time, one worker may have started a run whose result was not used.
        assert!(counted.into_inner() <= 2 * runs + 6);
    }
}

#[test]
fn of_several_symptoms_the_most_telling_one_is_kept() {
    // Every plan that checks for lost writes loses one, which also makes the history non-linearizable.
    let symptoms = |plan: &Scenario| {
        let symptom = |expectation: &Check| match expectation {
            Check::Bound(Metric::LostWrites, _) => "lost_writes",
            _ => "converged (diverged replicas)",
        };
        failing_with(&plan.expect.iter().map(symptom).collect::<Vec<_>>(), plan)
    };
    let shrunk = minimize(&plan("x.yaml", LINES), 1, &bounds(2), &symptoms, &mut |_| ()).expect("the plan fails");
    assert_eq!(shrunk.scenario.expect.len(), 1);
    assert_eq!(shrunk.signature.to_string(), "lost_writes");
    assert_eq!(shrunk.signature_before.part_count(), 2);
}

#[test]
fn a_passing_or_vacuous_run_is_not_shrunk() {
    let holds = |plan: &Scenario| trial(false, "", plan);
    let refused = minimize(&plan("x.yaml", LINES), 17, &bounds(1), &holds, &mut |_| ()).expect_err("the plan passes");
    assert_eq!(refused.reason, NotShrunk::Holds { seed: 17 });
    let vacuous =
        |plan: &Scenario| Trial { judgement: Judgement::Vacuous, ..trial(true, "vacuous: enough happened", plan) };
    let refused = minimize(&plan("x.yaml", LINES), 1, &bounds(1), &vacuous, &mut |_| ()).expect_err("no failure");
    assert!(refused.reason.to_string().contains("vacuous"), "{refused:?}");
}

#[test]
fn a_coincidence_is_found_again_among_the_operations_that_the_violation_names() {
    // Two operations must race, which depends on the whole workload: after any change, one seed in fifty fails.
    let original = plan("x.yaml", LINES);
    let meets = |plan: &Scenario| {
        let sent = sent(plan);
        let named: Vec<ListedOperation> = sent.iter().filter(|operation| operation.key == 3).take(2).copied().collect();
        let drawn = xxhash_rust::xxh3::xxh3_64_with_seed(plan.to_yaml(&[]).as_bytes(), plan.seed);
        let is_original = plan.workload == original.workload && plan.cluster == original.cluster;
        let fails = named.len() == 2 && (is_original || drawn.is_multiple_of(50));
        let at_micros = named.last().map(|operation| operation.at_micros + 1);
        let evidence = Evidence { operations: named, keys: BTreeSet::from([3]), at_micros };
        Trial { evidence, ..trial(fails, "stale_reads", plan) }
    };
    let shrunk =
        minimize(&original, 1, &Bounds { runs: 2_000, ..bounds(2) }, &meets, &mut |_| ()).expect("the plan fails");
    let Minimized { before, after, scenario: plan, .. } = &shrunk;
    assert!(before.operations == 400 && after.operations <= 10, "{}", plan.to_yaml(&[]));
    assert_eq!(meets(&shrunk.scenario).judgement, Judgement::Fails);
}

#[test]
fn of_symptoms_that_no_single_expectation_shows_those_that_are_gone_stay_gone() {
    // A plan that drops one of the two expectations fails the fault budget check instead, a different failure.
    let told = |plan: &Scenario| {
        let mut parts = vec!["lost_writes"];
        parts.extend((plan.cluster.node_count > 3).then_some("converged"));
        parts.extend((plan.cluster.node_count > 3 && plan.expect.len() < 2).then_some("within the fault budget"));
        failing_with(&parts, plan)
    };
    let shrunk = minimize(&plan("x.yaml", LINES), 1, &bounds(2), &told, &mut |_| ()).expect("the plan fails");
    assert_eq!((shrunk.signature_before.part_count(), shrunk.signature.to_string()), (2, "lost_writes".to_string()));
    assert_eq!((shrunk.after.nodes, shrunk.after.faults, shrunk.scenario.expect.len()), (1, 0, 1));
}

#[test]
fn a_time_that_may_not_move_becomes_the_event_that_it_stood_for() {
    // The crash must happen during the write's sync.
    let during_sync = |plan: &Scenario| {
        let written = sent(plan).iter().find(|operation| operation.kind == OperationKind::Write)?.at_micros;
        let strikes = |fault: &FaultEntry| match fault.times {
            Start::At { micros } => (written + 300..written + 900).contains(&micros),
            Start::When(Condition { what: Cue::Operation { operation, .. }, count, .. }) => {
                operation == FileOperation::Sync && count == 1
            }
            _ => false,
        };
        plan.faults.iter().any(strikes).then_some(())
    };
    let tried = |plan: &Scenario| trial(during_sync(plan).is_some(), "lost_writes", plan);
    let lines = "workload: { duration: 10s }\nfaults:\n  - { at: 5.0005s, crash: { node: n2, down: 100ms } }\n\
                 \x20 - { at: 6s, crash: { node: n1, down: 100ms } }\n";
    let write = ListedOperation { kind: OperationKind::Write, value_bytes: 16, ..read(5_000_000, 1, 0) };
    let plan = plan("x.yaml", lines).with_operations(vec![write]);
    let shrunk = minimize(&plan, 1, &bounds(2), &tried, &mut |_| ()).expect("the plan fails");
    let text = shrunk.scenario.to_yaml(&[]);
    assert_eq!(shrunk.after.faults, 1, "{text}");
    assert!(text.contains("when: { node: ") && text.contains("operation: sync, file: wal"), "{text}");
}
