//! Every expectation that a scenario can state fails in a whole run that violates it.
//!
//! Unless an expectation concerns the final state, the violation is in the middle of the run, and the cluster recovers from it.

use reports::facts::{Held, Verdict};
use sim::scenario::Check;
use stormglass_harness::load::LoadCheck;

use super::{row, scenario};

/// The only disk goes back in time, and the clients go on.
const ROLLBACK: &str = "
cluster: { nodes: 1 }
workload: { duration: 4s, rate: 200/s, clients: 6, mix: { read: 60, write: 20, delete: 20 } }
faults: [{ at: 2s, restore_backup: { node: n1, taken: 500ms, down: 1ms } }]";

const LATE_WIPE: &str = "
cluster: { nodes: 1 }
workload: { duration: 2s, keys: { count: 100 } }
faults: [{ at: 1s, wipe: { node: n1, down: 10ms } }]";

/// The settings of a link are no fault, so these never heal. Over a dead link the cluster would not even bootstrap.
const LOSSY_LINK: &str = "
network: { links: [{ from: [n1, n2], to: [n3], loss: 95% }] }
workload: { duration: 5s, keys: { count: 8 } }";

const SLOW_LINK: &str = "
network: { links: [{ from: [n1, n2], to: [n3], latency: 4s }] }
workload: { duration: 5s, keys: { count: 8 } }";

const ISOLATION: &str = "
workload: { duration: 4s }
faults: [{ at: 1s, for: 2s, isolate: { node: n1 } }]";

const PAUSE: &str = "
workload: { duration: 3s }
faults: [{ at: 1s, for: 500ms, pause: { node: n1 } }]";

const SLOW_DISK: &str = "
cluster: { nodes: 1, durability: none }
workload: { duration: 3s, rate: 300/s, value_bytes: 8KiB, compressible: false }
faults: [{ at: 1s, for: 1s, slow_disk: { node: n1, by: 200 } }]";

/// n1 forgets rows that it has acknowledged, so no hint is kept for them.
const FORGETFUL_REPLICA: &str = "
cluster: { durability: none }
disk: { survival: nothing }
workload: { duration: 2s, operations: [{ at: 1s, client: c0, kind: write, key: k0 }] }
faults: [{ at: 1100ms, crash: { node: n1, down: 10ms } }]";

const VIOLATIONS: [(&str, &str, &str); 18] = [
    ("lost_writes", "0", ROLLBACK),
    ("ever_lost_writes", "0", ROLLBACK),
    ("lost_final_writes", "0", LATE_WIPE),
    ("stale_reads", "0", ROLLBACK),
    ("resurrections", "0", ROLLBACK),
    ("monotonic_reads", "0", ROLLBACK),
    ("read_your_writes", "0", ROLLBACK),
    ("monotonic_writes", "0", ROLLBACK),
    ("writes_follow_reads", "0", ROLLBACK),
    ("linearizable", "true", ROLLBACK),
    ("converged", "true", LOSSY_LINK),
    ("availability", "'>= 99%'", ISOLATION),
    ("latency", "{ kind: read, percentile: p99, is: '<= 100ms' }", PAUSE),
    ("writes_held_back", "'<= 10%'", SLOW_DISK),
    ("memory", "'<= 400KiB'", SLOW_DISK),
    ("unhealed", "0", LOSSY_LINK),
    ("missing_rows", "0", FORGETFUL_REPLICA),
    ("recovers_within", "1s", SLOW_LINK),
];

#[test]
fn each_expectation_fails_a_run_that_violates_it_and_no_healthy_run() {
    // `load.rs` has those of the load checks.
    let keys: Vec<_> = VIOLATIONS.map(|(key, ..)| key).into_iter().chain(LoadCheck::KEYS).collect();
    assert_eq!(keys, Check::keys(), "a new expectation needs a violation");
    let mut wrong = Vec::new();
    for (key, bound, lines) in VIOLATIONS {
        let mut plan = scenario(&format!("{lines}\nexpect: {{ {key}: {bound} }}"));
        let violated = plan.run(1).facts;
        plan.faults.clear();
        plan.network.links.clear();
        let healthy = plan.run(1).facts;
        if violated.verdict != Verdict::Fails
            || row(&violated, key).held != Held::No
            || healthy.verdict == Verdict::Fails
        {
            wrong.push(format!("{:?}, and without faults {:?}", row(&violated, key), row(&healthy, key)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn latency_counts_timeouts_unless_it_is_told_not_to() {
    let run = |more: &str| {
        let selector = "kind: write, during: 0s..2s, percentile: p99, is: '<= 100ms'";
        scenario(&format!("{ISOLATION}\nexpect: {{ latency: {{ {selector}{more} }} }}"))
    };
    assert_eq!(row(&run("").run(1).facts, "latency").held, Held::No);
    let lenient = run(", include_failed: false");
    assert_eq!(lenient.run(1).facts.verdict, Verdict::Holds);
}

#[test]
fn a_replica_that_never_starts_has_not_converged() {
    let lines = "workload: { duration: 4s, rate: 200/s, keys: { count: 200 } }
faults:
  - { at: 2500ms, bit_rot: { node: n3, file: manifest, bytes: 20 } }
  - { at: 3s, crash: { node: n3, power: kept, down: 500ms } }
expect: { converged: true }";
    let facts = scenario(lines).run(1).facts;
    assert!(row(&facts, "converged").note.contains("n3 does not start"), "{:?}", facts.expectations);
    assert_eq!([row(&facts, "converged").held, row(&facts, "comes to rest").held], [Held::No, Held::Yes]);
}

#[test]
fn a_cluster_that_never_serves_again_has_not_recovered() {
    let lines = "workload: { duration: 8s }\nfaults: [{ at: 2s, partition: [[n1], [n2], [n3]] }]\nexpect: { recovers_within: 1s }";
    let facts = scenario(lines).run(1).facts;
    assert_eq!((facts.verdict, row(&facts, "recovers_within").held), (Verdict::Vacuous, Held::Vacuous));
}

#[test]
fn a_declined_compare_and_set_is_available_in_every_table() {
    let lines = "workload: { duration: 1s, rate: 200/s, target: registers, keys: { count: 1 } }\nexpect: { availability: '>= 100%' }";
    let run = scenario(lines).run(1);
    assert!(run.history.operations.iter().any(|operation| !operation.outcome.is_ok()));
    assert_eq!(run.facts.verdict, Verdict::Holds);
    assert!(run.facts.phases.iter().all(|phase| phase.ok == phase.operations));
    assert!(run.facts.kinds.iter().all(|kind| kind.ok == kind.operations));
    assert!(run.facts.throughput.iter().all(|bucket| bucket.fail == 0));
}
