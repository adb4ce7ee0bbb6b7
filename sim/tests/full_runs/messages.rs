//! Faults and triggers select a client's request by what it does, and not by the envelope that carries it.
//!
//! The models send transactions, feed reads and puts with a TTL.

use std::collections::BTreeSet;

use sim::run::Study;
use sim::world::Deed;

use super::scenario;

#[test]
fn transactions_and_feed_reads_are_selected_by_their_own_names() {
    let hits = |models: &str| {
        let plan = scenario(&format!(
            "models: [{models}]\nworkload: {{ duration: 4s, rate: 10/s }}\nfaults:\n\
             - {{ at: 0s, delay: {{ message: client_transaction, latency: 1ms }} }}\n\
             - {{ at: 0s, delay: {{ message: client_feed, latency: 1ms }} }}\n\
             - {{ when: {{ message: client_transaction }}, for: 1s, slow_disk: {{ node: n1, by: 2 }} }}\n\
             expect: {{ converged: true }}"
        ));
        (1..=4).map(|seed| plan.run(seed).facts.faults.iter().filter(|fault| fault.met > 0).count()).collect::<Vec<_>>()
    };
    // The seed decides whether a feed is read, and whether invalid requests, some of them transactions, are sent.
    assert!(hits("transactions").contains(&3));
    assert!(hits("keys").contains(&0));
}

#[test]
fn a_patch_is_a_put_to_a_fault_and_has_its_name_in_a_diagram() {
    let plan = scenario(
        "workload: { duration: 2s, target: documents }\n\
         faults: [{ at: 0s, drop: { message: client_metadata, from: [c0, c1, c2, c3] } }]\nexpect: { converged: true }",
    );
    let studied = plan.study(1, Study { keeps_causes: true, ..Study::default() });
    assert_eq!(studied.run.facts.faults[0].met, 0);
    let replies = studied.run.history.operations.iter().filter_map(|operation| operation.completed_micros);
    let steps = replies.flat_map(|micros| studied.causes.before_reply(studied.zero_micros + micros, 100));
    let names: BTreeSet<&str> =
        steps.filter_map(|step| if let Deed::Received(_, name) = step.deed { Some(name) } else { None }).collect();
    assert!(names.is_superset(&["patch", "get", "accept", "reply"].into()), "{names:?}");
}
