//! Decides whether some version order of every key satisfies snapshot isolation or serializability.
//!
//! ```text
//!   polygraph   the dependencies that the history fixes, and the writes whose order it leaves open
//!   infer       version orders that follow from reads, sessions and real time
//!   solve       backtracking search over the open orders
//!   replay      executes the schedule that was found: the proof of a pass
//!   proof       numbered steps that end in a contradiction: the proof of a failure
//! ```
//!
//! The problem is NP-complete (Papadimitriou, JACM 1979), so the work is bounded. The bound counts steps, not time: a
//! history gets the same verdict on every machine.

mod infer;
mod polygraph;
mod proof;
mod replay;
mod solve;
mod windows;

use super::evidence::Anomaly;
use super::ledger::Ledger;
use super::level::{Isolation, Level, Order, Phenomenon};
use polygraph::{Link, Polygraph};
use windows::Windows;

/// The result of [`decide`].
pub(super) enum Decision {
    /// A schedule reproduces every read.
    Valid,
    /// No schedule does.
    Invalid(Anomaly),
    /// The steps ran out.
    Undecided,
}

/// Why inference or search ended early.
enum Stop {
    /// A cycle that depends on no guess.
    Contradiction(Vec<Link>),
    OutOfSteps,
}

/// Remaining steps. A step is about one visit of an edge; allocations are charged too, which bounds memory.
struct Budget(u64);

impl Budget {
    fn spend(&mut self, steps: usize) -> Result<(), Stop> {
        self.0 = self.0.saturating_sub(steps as u64);
        if self.0 == 0 { Err(Stop::OutOfSteps) } else { Ok(()) }
    }

    /// Runs `phase` with at most one `parts`-th of the remaining steps.
    fn share<T>(&mut self, parts: u64, phase: impl FnOnce(&mut Self) -> T) -> T {
        let mut share = Self(self.0 / parts);
        self.0 -= share.0;
        let result = phase(&mut share);
        self.0 += share.0;
        result
    }
}

/// Decides a history in which the other checks found nothing that `level` forbids.
pub(super) fn decide(ledger: &Ledger<'_>, level: Level, steps: u64) -> Decision {
    if level.isolation == Isolation::ReadCommitted {
        // Without G0 and G1c, any topological order of the ww and wr edges is a valid version order.
        return Decision::Valid;
    }
    let mut budget = Budget(steps);
    let decision = decide_level(ledger, level, &mut budget);
    if level.isolation == Isolation::Serializable && matches!(decision, Decision::Invalid(_)) {
        // The kind of the anomaly says which levels are ruled out, so check whether snapshot isolation is one of them.
        let snapshot = Level { isolation: Isolation::Snapshot, ..level };
        if let weaker @ Decision::Invalid(_) = budget.share(2, |budget| decide_level(ledger, snapshot, budget)) {
            return weaker;
        }
    }
    decision
}

fn decide_level(ledger: &Ledger<'_>, level: Level, budget: &mut Budget) -> Decision {
    // Most databases order writes roughly by time, and then the search alone is cheaper than inference.
    let first = budget.share(4, |budget| search(&mut Polygraph::new(ledger, level), Windows::by_time, budget));
    if matches!(first, Decision::Valid) {
        return first;
    }
    // Inference runs after a refutation too: its proofs need no case analysis, so they are easier to read.
    let mut graph = Polygraph::new(ledger, level);
    if let Err(Stop::Contradiction(cycle)) = budget.share(2, |budget| infer::saturate(&mut graph, budget)) {
        return refuted(&graph, cycle);
    }
    if matches!(first, Decision::Invalid(_)) {
        return first;
    }
    // A stronger level leaves fewer choices, and its schedules are valid here too. Its failures prove nothing.
    for order in [Order::RealTime, Order::Session].into_iter().filter(|order| *order > level.order) {
        let mut stronger = Polygraph::new(ledger, Level { order, ..level });
        let inferred = budget.share(3, |budget| infer::saturate(&mut stronger, budget));
        if !matches!(inferred, Err(Stop::Contradiction(_)))
            && matches!(budget.share(2, |budget| search_twice(&mut stronger, budget)), Decision::Valid)
        {
            return Decision::Valid;
        }
    }
    search_twice(&mut graph, budget)
}

/// Searches with guesses from the shape of the graph, then with guesses from time.
fn search_twice(graph: &mut Polygraph<'_>, budget: &mut Budget) -> Decision {
    match budget.share(2, |budget| search(graph, Windows::by_depth, budget)) {
        Decision::Undecided => search(graph, Windows::by_time, budget),
        decision => decision,
    }
}

fn search(graph: &mut Polygraph<'_>, estimate: fn(&Polygraph<'_>, &[u32]) -> Windows, budget: &mut Budget) -> Decision {
    graph.drop_guesses();
    let solved = graph.sorted().and_then(|sorted| {
        let windows = estimate(graph, &sorted);
        solve::solve(graph, &sorted, windows, budget)
    });
    match solved {
        Ok(positions) if replay::reproduces_history(graph, &positions) => Decision::Valid,
        Ok(_) | Err(Stop::OutOfSteps) => Decision::Undecided,
        Err(Stop::Contradiction(cycle)) => refuted(graph, cycle),
    }
}

fn refuted(graph: &Polygraph<'_>, cycle: Vec<Link>) -> Decision {
    let phenomenon = if graph.is_snapshot() { Phenomenon::CyclicVersions } else { Phenomenon::G2Item };
    Decision::Invalid(proof::explain(graph, phenomenon, cycle))
}
