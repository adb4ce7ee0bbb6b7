//! What may be demanded of a drawn scenario, and nothing beyond it: each demand with the condition that makes it a promise.
//!
//! ```text
//!   nothing lost                     D < W of the copies damaged            clocks in step (else last-write-wins drops some)
//!   nothing stale                    F < R + W - N of them forget           clocks in step
//!   linearizable                     the same, and reads ask a majority     (fewer write nothing back: of two reads
//!                                                                           during a write the later may see less)
//!   reads never go back              as for linearizable, or as for         in step (else a long read may find a write that
//!                                    nothing lost where clients remember    a clock puts behind one it was too early for)
//!   clients see their own writes     as for nothing lost, and they remember in step
//!   all nodes agree in the end       no copy damaged
//! ```
//!
//! The arithmetic is that of the fault budget (`scenario::budget`); what every run must show stands beside it anyway: no
//! value out of thin air, sound files, rest after healing.

use cluster::coordinator::Level;

use super::agreement::is_recognisably_old_copy;
use crate::history::OperationKind;
use crate::scenario::{
    Action, Budget, Comparison, Coordinators, Expectation, Operator, Plan, ReadBy, Target, Unit, near_node,
};

const NONE: Comparison = Comparison { operator: Operator::Equal, bound: 0, unit: Unit::Count };

/// Whether every operation uses a local quorum of the same replicas.
fn local_quorums_intersect(plan: &Plan) -> bool {
    let (cluster, workload) = (&plan.cluster, &plan.workload);
    let centre = |client| workload.data_centre(near_node(client, cluster.node_count));
    OperationKind::ALL.iter().all(|kind| workload.consistency.of(*kind) == Level::LocalQuorum)
        && cluster.replication == cluster.node_count
        && workload.coordinators == Coordinators::Any
        && (0..workload.client_count).all(|client| centre(client) == centre(0))
}

/// An old disk copy that the group recognises is rebuilt before it serves, so it costs no more than an empty disk.
fn budget(plan: &Plan) -> Budget {
    let mut equivalent = plan.clone();
    for fault in equivalent.faults.iter_mut().filter(|fault| is_recognisably_old_copy(plan, fault)) {
        if let Action::RestoreBackup { node, down, .. } = fault.action {
            fault.action = Action::Wipe { node, down };
        }
    }
    Budget::of(&equivalent)
}

/// The demands on a plan, in the order in which files have them.
pub(super) fn of(plan: &Plan) -> Vec<Expectation> {
    if plan.workload.target == Target::Settings {
        // Agreed on one by one: nothing depends on levels or clocks.
        let strict = [Expectation::LostWrites(NONE), Expectation::StaleReads(NONE), Expectation::Linearizable(true)];
        let converged = (plan.cluster.node_count > 1).then_some(Expectation::Converged);
        return strict.into_iter().chain(converged).collect();
    }
    // What a read returns is no single value.
    let are_sets = matches!(plan.workload.target, Target::Carts | Target::Cells);
    let (budget, in_step) = (budget(plan), plan.clocks_in_step() || plan.needs_no_clocks());
    let (keeps, fresh) = (budget.keeps() && in_step, budget.is_fresh() && budget.keeps());
    let locally_fresh = keeps && budget.forgetful == 0 && local_quorums_intersect(plan);
    let majority = budget.copies / 2 + 1;
    let writes_back = fresh && budget.read >= majority;
    let deletes = plan.workload.mix.delete > 0;
    // A page of a scan has no token.
    let remembers = plan.workload.remembers && plan.workload.read_by == ReadBy::Get;
    let are_cells = plan.workload.target == Target::Cells;
    let demands = [
        (keeps, Expectation::LostWrites(NONE)),
        ((fresh && in_step) || locally_fresh, Expectation::StaleReads(NONE)),
        (fresh && in_step && deletes && !are_cells, Expectation::Resurrections(NONE)),
        ((writes_back || (keeps && remembers)) && in_step && !are_sets, Expectation::MonotonicReads(NONE)),
        (writes_back && in_step && are_cells, Expectation::MonotonicReads(NONE)),
        (keeps && remembers && !are_sets, Expectation::ReadYourWrites(NONE)),
        (writes_back && in_step && !are_sets, Expectation::Linearizable(true)),
        // Two nodes are asked, so there must be two.
        (plan.cluster.node_count > 1, Expectation::Converged),
    ];
    let promised: Vec<Expectation> =
        demands.into_iter().filter_map(|(holds, demand)| holds.then_some(demand)).collect();
    // A scenario expects something, however little its one node promises.
    if promised.is_empty() { vec![Expectation::Converged] } else { promised }
}
