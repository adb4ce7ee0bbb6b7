//! Derives a generated scenario's expectations. Each is included only if the conditions that guarantee it hold.
//!
//! ```text
//!   no lost writes      D < W replicas damaged
//!   no stale reads      F < R + W - N replicas lose data
//!   linearizable        the same, and reads use a majority    (smaller reads do not write back, so during a write
//!                                                             a later read may return an older value)
//!   monotonic reads     as for linearizable, or as for no lost writes with session tokens
//!   read your writes    as for no lost writes, with tokens
//!   convergence         more than one node, and no damage that may keep a replica from answering
//! ```
//!
//! They hold under any clock fault if writes wait for a majority (F < 2W - N). Writes that clocks order need true time.
//!
//! The arithmetic is that of the fault budget (`scenario::budget`). The checks that apply to every run remain: no values that
//! were never written, intact files, and quiescence after healing.

use cluster::coordinator::Level;

use super::RECOVERY_MICROS;
use super::agreement::is_recognisably_old_copy;
use crate::history::OperationKind;
use crate::scenario::{
    Budget, Check, Comparison, Coordinators, Durability, Fault, KeyspaceKind, Metric, NodeChoice, Operator, ReadBy,
    Scenario, Unit, damage, near_node,
};
use crate::world::DiskFault;

const NONE: Comparison = Comparison { operator: Operator::Equal, bound: 0, unit: Unit::Count };

/// Whether every operation uses a local quorum of the same replicas.
fn local_quorums_intersect(plan: &Scenario) -> bool {
    let (cluster, workload) = (&plan.cluster, &plan.workload);
    let centre = |client| plan.data_centre(near_node(client, cluster.node_count));
    OperationKind::ALL.iter().all(|kind| workload.consistency.of(*kind) == Level::LocalQuorum)
        && cluster.replication == cluster.node_count
        && workload.coordinators == Coordinators::Any
        && (0..workload.client_count).all(|client| centre(client) == centre(0))
}

fn fails_syncs(action: &Fault) -> bool {
    matches!(action, Fault::Disk { fault: DiskFault::SyncError, .. } | Fault::ReadOnlyDisk { .. })
}

/// Whether one node may get both lying and failing syncs.
fn fails_after_a_lie(plan: &Scenario) -> bool {
    let actions = || plan.faults.iter().map(|fault| &fault.action);
    let mut lies = actions().filter(|action| matches!(action, Fault::Disk { fault: DiskFault::LyingSync, .. }));
    let node_of = |action: &Fault| action.clone().node_mut().copied();
    let may_share_a_node = |lie: &Fault, failure: &Fault| match (node_of(lie), node_of(failure)) {
        (Some(NodeChoice::Named(first)), Some(NodeChoice::Named(second))) => first == second,
        _ => true,
    };
    lies.any(|lie| actions().any(|action| fails_syncs(action) && may_share_a_node(lie, action)))
}

/// An old disk copy that the group recognises is rebuilt before it serves, so it costs no more than an empty disk.
fn budget(plan: &Scenario) -> Budget {
    let mut equivalent = plan.clone();
    for fault in equivalent.faults.iter_mut().filter(|fault| is_recognisably_old_copy(plan, fault)) {
        if let Fault::RestoreBackup { node, down, .. } = fault.action {
            fault.action = Fault::Wipe { node, down };
        }
    }
    equivalent.budget()
}

impl Scenario {
    /// Whether quorums of the data models' keyspaces stay fresh and lose nothing, wherever their partitions move.
    pub(crate) fn keeps_models(&self) -> bool {
        let mut everywhere = self.clone();
        everywhere.cluster.replication = self.cluster.node_count;
        let Budget { damaged, forgetful, .. } = budget(&everywhere);
        forgetful == 0 && damaged * 2 < usize::from(self.model_replication())
    }
}

/// A plan's checks, in reporting order.
pub(super) fn of(plan: &Scenario) -> Vec<Check> {
    let mut checks = guarantees(plan);
    checks.extend(plan.expect.iter().filter(|check| matches!(check, Check::Availability { .. })).cloned());
    checks.push(Check::RecoversWithin { micros: RECOVERY_MICROS });
    checks.extend(plan.load_checks().into_iter().map(Check::Load));
    checks
}

fn guarantees(plan: &Scenario) -> Vec<Check> {
    let kind = plan.workload.target.kind();
    // The check reads from two nodes. The row `comes to rest` compares the replicas that answer, whatever the damage.
    let converges =
        plan.cluster.node_count > 1 && plan.faults.iter().all(|fault| damage(plan, &fault.action).is_none());
    if kind.is_none() {
        // Each setting goes through Raft, so levels and clocks do not matter.
        // Settings are not followed on the disks, so beyond the budget only their final values are decided.
        let losses = if plan.budget().keeps() { Metric::LostWrites } else { Metric::LostFinalWrites };
        let strict = [Check::Bound(losses, NONE), Check::Bound(Metric::StaleReads, NONE), Check::Linearizable(true)];
        return strict.into_iter().chain(converges.then_some(Check::Converged)).collect();
    }
    // These reads return sets, not single values.
    let are_sets = matches!(kind, Some(KeyspaceKind::Siblings | KeyspaceKind::Wide));
    // Acceptors sync their votes at every durability setting.
    let mut synced = plan.clone();
    synced.cluster.durability = Durability::Always;
    let budget = budget(if kind == Some(KeyspaceKind::Linearizable) { &synced } else { plan });
    let in_step = plan.keeps_true_time() || plan.needs_no_clocks(&budget);
    let (keeps, fresh) = (budget.keeps_in(plan) && in_step, budget.is_fresh() && budget.keeps());
    let locally_fresh = keeps && budget.forgetful == 0 && local_quorums_intersect(plan);
    let majority = budget.copies / 2 + 1;
    let writes_back = fresh && budget.read >= majority;
    let deletes = plan.workload.mix.delete > 0;
    // Scan pages carry no session token.
    let remembers = plan.workload.remembers && plan.workload.read_by == ReadBy::Get;
    let are_cells = kind == Some(KeyspaceKind::Wide);
    // After a failed sync, an acknowledged write may be in the page cache alone. The disks then cannot decide whether it was ever lost.
    let failing = plan.faults.iter().filter(|fault| fails_syncs(&fault.action)).count();
    let acknowledges_unsynced = plan.cluster.durability != Durability::Always || fails_after_a_lie(plan);
    let hides_writes = acknowledges_unsynced && failing > 0 && failing + budget.damaged >= budget.write;
    let demands = [
        (keeps && !hides_writes, Check::Bound(Metric::LostWrites, NONE)),
        (keeps && hides_writes, Check::Bound(Metric::LostFinalWrites, NONE)),
        ((fresh && in_step) || locally_fresh, Check::Bound(Metric::StaleReads, NONE)),
        (fresh && in_step && deletes && !are_cells, Check::Bound(Metric::Resurrections, NONE)),
        ((writes_back || (keeps && remembers)) && in_step && !are_sets, Check::Bound(Metric::MonotonicReads, NONE)),
        (writes_back && in_step && are_cells, Check::Bound(Metric::MonotonicReads, NONE)),
        (keeps && remembers && !are_sets, Check::Bound(Metric::ReadYourWrites, NONE)),
        (writes_back && in_step && !are_sets, Check::Linearizable(true)),
        (converges, Check::Converged),
    ];
    demands.into_iter().filter_map(|(holds, demand)| holds.then_some(demand)).collect()
}
