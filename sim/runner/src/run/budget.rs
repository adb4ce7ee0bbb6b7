//! Checks the fault budget after a run: which replicas the faults damaged, and whether the remaining guarantees held.
//!
//! ```text
//!   n2  wiped           1 of 3 replicas damaged, 1 forgetful    no lost writes: guaranteed, so checked
//!                                                               no stale reads: beyond the budget, not checked
//! ```
//!
//! If the scenario has its own expectation for lost writes or stale reads, that is checked instead. Where clocks order
//! writes, skew can drop them without any damage, so those two guarantees are not checked here.

use std::collections::BTreeMap;

use cluster::world::NodeId;
use reports::facts::{ExpectationFact, Held};

use super::Observed;
use crate::check::Findings;
use crate::check::convergence::FinalRead;
use crate::scenario::{Budget, Damage, Metric, Scenario, note};

/// The nodes whose data the faults damaged.
pub(super) fn damaged(observed: &Observed) -> BTreeMap<NodeId, Damage> {
    let mut nodes = BTreeMap::new();
    for injected in observed.injected.iter().filter(|injected| injected.met > 0) {
        injected.damaged.iter().for_each(|(node, damage)| note(&mut nodes, *node, *damage));
    }
    nodes
}

/// The verdict row for the guarantees that remain after the damage.
pub(super) fn keep(
    plan: &Scenario,
    observed: &Observed,
    (lost, stale, replaced): (&Findings, &Findings, &Findings),
) -> ExpectationFact {
    let nodes = damaged(observed);
    let budget = plan.budget_with(&nodes);
    let in_step = plan.clocks_in_step() || plan.needs_no_clocks(&budget);
    let mut promises = Vec::new();
    let mut broken = Vec::new();
    let mut judge = |promised: bool, words: &'static str, anomaly: Option<String>| {
        if promised {
            promises.push(words);
            broken.extend(anomaly.map(|anomaly| format!("guarantee `{words}` violated: {anomaly}")));
        }
    };
    let first = |findings: &Findings| findings.anomalies.first().map(|anomaly| anomaly.explanation.clone());
    let demands_losses = plan.counts_losses();
    judge(budget.keeps_in(plan) && in_step && !demands_losses, "no lost writes", first(lost));
    let demands_stale = plan.bounds(Metric::StaleReads);
    judge(budget.is_fresh() && in_step && !demands_stale, "no stale reads", first(stale));
    // This guarantee does not depend on clocks.
    judge(budget.keeps() && replaced.examined > 0, "no overwritten value returns", first(replaced));
    judge(budget.serves(), "no permanent unavailability", refused_for_ever(observed));
    let held = if broken.is_empty() { Held::Yes } else { Held::No };
    let is_within = budget.keeps() && budget.serves();
    ExpectationFact {
        name: if is_within { "within the fault budget" } else { "beyond the fault budget" }.to_string(),
        demanded: if promises.is_empty() { "explicit errors only".to_string() } else { promises.join(", ") },
        observed: told(&budget, &nodes),
        examined: observed.history.operations.len() as u64 + 1,
        held,
        note: broken.join("; "),
    }
}

fn told(budget: &Budget, nodes: &BTreeMap<NodeId, Damage>) -> String {
    if nodes.is_empty() {
        return "no copy damaged".to_string();
    }
    let named: Vec<String> = nodes
        .iter()
        .map(|(node, damage)| match damage {
            Damage::Refuses => format!("{node} may refuse to serve"),
            Damage::Gone => format!("{node} lost its disk"),
            Damage::Forgets => format!("{node} may lose data"),
        })
        .collect();
    format!("{} of {} copies damaged: {}", budget.damaged, budget.copies, named.join(", "))
}

/// A key that is still unreadable at the end.
fn refused_for_ever(observed: &Observed) -> Option<String> {
    observed.at_rest.iter().find_map(|(key, at_rest)| {
        let failed = at_rest.reads.iter().find_map(|(node, read)| match read {
            FinalRead::Failed(reason) => Some(format!("{key} through {node}: {reason}")),
            _ => None,
        });
        failed.or_else(|| at_rest.rows.is_empty().then(|| format!("no copy of {key} can be read")))
    })
}

#[cfg(test)]
mod tests {
    use super::super::Injected;
    use super::*;
    use crate::check::{Anomaly, AnomalyKind};

    fn observed(damaged: &[(u16, Damage)]) -> Observed {
        let injected = damaged.iter().map(|(node, damage)| Injected {
            episode: None,
            fault: 0,
            name: "wiped".to_string(),
            targets: String::new(),
            at_micros: 0,
            until_micros: None,
            met: 1,
            damaged: BTreeMap::from([(NodeId(*node), *damage)]),
        });
        Observed { injected: injected.collect(), ..Observed::default() }
    }

    fn held(lines: &str, damaged: &[(u16, Damage)]) -> (String, Held) {
        let text = format!("name: x\nabout: y\n{lines}");
        let plan = crate::scenario::Scenario::parse("x.yaml", &text).unwrap_or_else(|error| panic!("{error}"));
        let anomaly = Anomaly {
            kind: AnomalyKind::LostWrite,
            key: "k1".to_string(),
            operations: Vec::new(),
            at_micros: 0,
            behind_micros: None,
            explanation: "v1 is gone".to_string(),
        };
        let lost = Findings { anomalies: vec![anomaly], examined: 1 };
        let fact = keep(&plan, &observed(damaged), (&lost, &Findings::default(), &Findings::default()));
        (fact.name, fact.held)
    }

    #[test]
    fn a_lost_write_is_a_bug_within_the_budget_and_tolerated_beyond_it() {
        let plain = "expect: { converged: true }\n";
        let (name, verdict) = held(plain, &[(1, Damage::Forgets)]);
        assert_eq!((name.as_str(), verdict), ("within the fault budget", Held::No));
        let (name, verdict) = held(plain, &[(1, Damage::Forgets), (2, Damage::Refuses)]);
        assert_eq!((name.as_str(), verdict), ("beyond the fault budget", Held::Yes));
    }

    #[test]
    fn explicit_expectations_are_not_checked_twice_and_skew_excuses_only_writes_below_a_majority() {
        assert_eq!(held("expect: { lost_writes: '>= 1' }\n", &[]).1, Held::Yes);
        let skewed = "expect: { converged: true }\nclocks: [{ node: n1, skew: 1s }]\n";
        assert_eq!(held(skewed, &[]).1, Held::No);
        assert_eq!(held(&format!("{skewed}workload: {{ consistency: {{ write: one }} }}"), &[]).1, Held::Yes);
        assert_eq!(held("expect: { converged: true }\n", &[]).1, Held::No);
    }
}
