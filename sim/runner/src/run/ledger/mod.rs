//! Feeds the durability ledger (`check::ledger`) from a run.
//!
//! ```text
//!   inside the simulated world     │ after the run
//!   record: images of the disks ───┼─▶ rows: open each image ─▶ check::ledger ─▶ the verdict's `durability` row
//!   stores: rows as they arrive ───┼───────────────────────────▶               ─▶ `ever_lost_writes`
//! ```

mod record;
mod rows;
mod stores;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use cluster::coordinator::{Level, majority};
use cluster::ring::Placement;
use cluster::world::NodeId;
use reports::facts::{ExpectationFact, Held};

use self::record::Snapshot;
pub(super) use self::record::{Evidence, Recorder};
use self::rows::{Reader, Rows, View};
pub(super) use self::stores::{StoreWatch, Stores};
use super::Observed;
use super::workloads::cells;
use crate::check::ledger::{Balance, Cause, Clocks, KeyState, Ledger, Losses, Model, Sources};
use crate::check::lost_writes::FinalValues;
use crate::history::{History, Operation};
use crate::scenario::{Durability, KeyspaceKind, Scenario};

/// The name of the row in the verdict.
pub(super) const NAME: &str = "durability";

/// The clock errors that may reorder the workload's writes.
fn ordering_clocks<'o>(plan: &Scenario, observed: &'o Observed) -> &'o Clocks {
    static NO_ERRORS: Clocks = Clocks(Vec::new());
    let budget = plan.budget_with(&super::budget::damaged(observed));
    if plan.needs_no_clocks(&budget) { &NO_ERRORS } else { &observed.evidence.clocks }
}

/// Prepares the count of the workload's lost writes. In `history`, a declined compare-and-set is a read.
pub(super) fn losses<'o>(plan: &Scenario, observed: &'o Observed, history: &'o History) -> Losses<'o> {
    Losses::new(Sources {
        model: plan.workload.target.kind().map_or(Model::Linearizable, model_of),
        history,
        rewrites: &observed.rewrites,
        clocks: ordering_clocks(plan, observed),
        versions: &observed.versions,
        logs: &observed.stores.logs,
    })
}

/// Whether a write that this read misses is lost: the read asked every replica, or consensus has agreed on its result.
pub(super) fn is_conclusive(plan: &Scenario, read: &Operation) -> bool {
    let target = plan.workload.target;
    let replicas = usize::from(plan.cluster.replication);
    let level = read.consistency.parse().ok().filter(|level| *level != Level::LocalQuorum);
    let asked = level.and_then(|level: Level| level.required(replicas).ok()).unwrap_or(1);
    target.kind().is_none() || asked >= if target.uses_consensus() { majority(replicas) } else { replicas }
}

/// Whether the workload's writes were followed on the disks.
pub(super) fn has_seen_disks(plan: &Scenario, observed: &Observed) -> bool {
    plan.workload.target.kind().is_some() && !observed.evidence.snapshots.is_empty()
}

/// Runs the ledger over the workload's keyspace and the cold ones, and shows the snapshots to `losses`; `None` if the run stores no rows.
pub(super) fn check(
    plan: &Scenario,
    observed: &Observed,
    last: &FinalValues,
    losses: &mut Losses<'_>,
) -> Option<Balance> {
    let evidence = &observed.evidence;
    let model = plan.workload.target.kind().map(model_of);
    let own = model.map(|model| (model, None, &observed.history, last));
    let cold = observed.cold.iter().map(|cold| {
        (model_of(cold.keyspace.kind), Some(usize::from(cold.keyspace.replication)), &cold.history, &cold.last)
    });
    let keyspaces: Vec<_> = own.into_iter().chain(cold).collect();
    if evidence.snapshots.is_empty() || keyspaces.is_empty() {
        // Real processes, or a run that ended early.
        return (!keyspaces.is_empty()).then(Balance::default);
    }
    let mut ledgers: Vec<Ledger<'_>> = keyspaces
        .iter()
        .map(|(model, cold_replication, history, _)| {
            let clocks = if cold_replication.is_some() { &evidence.clocks } else { ordering_clocks(plan, observed) };
            Ledger::new(*model, history, &observed.rewrites, clocks)
        })
        .collect();
    let promised = if plan.cluster.durability == Durability::Always { View::Synced } else { View::Written };
    let mut reader = Reader::new(plan, promised, &observed.stores.engine_keys);
    let mut reader_of_written = Reader::new(plan, View::Written, &observed.stores.engine_keys);
    for snapshot in &evidence.snapshots {
        let opened = Opened::new(snapshot, &mut reader);
        let at_micros = snapshot.at_micros.saturating_sub(observed.zero_micros);
        for (ledger, (model, replication, ..)) in ledgers.iter_mut().zip(&keyspaces) {
            let placements = placements(snapshot, *replication);
            ledger.observe(at_micros, |key| opened.key(*model, &placements, key));
        }
        let Some(model) = model else { continue };
        let state_of = |key: &str| opened.key(model, &snapshot.placements, key);
        let mut missing = losses.missing(at_micros, state_of);
        // A copy that is not synced yet is not lost yet.
        if promised == View::Synced && !missing.is_empty() {
            let written = Opened::new(snapshot, &mut reader_of_written);
            missing = losses.missing(at_micros, |key| written.key(model, &snapshot.placements, key));
        }
        losses.observe(at_micros, missing, snapshot.is_corrupt_node_running, state_of);
    }
    let close = |(ledger, (.., last)): (Ledger<'_>, (_, _, _, _))| ledger.close(last, observed.settled_micros);
    let mut balances = ledgers.into_iter().zip(keyspaces).map(close);
    let own = model.and_then(|_| balances.next()).unwrap_or_default();
    Some(balances.fold(own, Balance::and))
}

fn model_of(kind: KeyspaceKind) -> Model {
    match kind {
        KeyspaceKind::Lww => Model::LastWriteWins,
        KeyspaceKind::Siblings => Model::Siblings,
        KeyspaceKind::Linearizable | KeyspaceKind::Document => Model::Linearizable,
        KeyspaceKind::Wide => Model::Cells,
    }
}

/// A snapshot's placements at a cold keyspace's replication factor, or at the workload's for `None`.
fn placements(snapshot: &Snapshot, replication: Option<usize>) -> Vec<Arc<Placement>> {
    let of_keyspace = |placement: &Arc<Placement>| match replication {
        Some(replication) => {
            Arc::new(placement.of_keyspace(0, replication).expect("drains leave enough nodes for each keyspace"))
        }
        None => placement.clone(),
    };
    snapshot.placements.iter().map(of_keyspace).collect()
}

/// The rows of a snapshot, after its loss.
struct Opened<'s> {
    snapshot: &'s Snapshot,
    disks: BTreeMap<NodeId, Rc<Rows>>,
    /// The rows of the affected node before the loss.
    before: Option<(NodeId, Cause, Rc<Rows>)>,
}

impl<'s> Opened<'s> {
    fn new(snapshot: &'s Snapshot, reader: &mut Reader<'_>) -> Self {
        let mut disks: BTreeMap<NodeId, Rc<Rows>> =
            snapshot.disks.iter().map(|disk| (disk.node, reader.read(disk.node, &disk.image))).collect();
        let before = snapshot.loss.as_ref().and_then(|(node, cause, left)| {
            let left = left.as_ref().map(|image| reader.read(*node, image)).unwrap_or_default();
            Some((*node, *cause, disks.insert(*node, left)?))
        });
        Self { snapshot, disks, before }
    }

    fn key(&self, model: Model, placements: &[Arc<Placement>], key: &str) -> KeyState {
        let corrupt = &self.snapshot.corrupt;
        let current = placements.last().expect("a snapshot has the current placement");
        let partition = match model {
            Model::Cells => cells::explain(current, key).partition,
            _ => current.partition_of(key.as_bytes()),
        };
        let copies: BTreeMap<_, _> =
            self.disks.iter().filter_map(|(node, rows)| Some((*node, rows.get(key)?.clone()))).collect();
        let next = current.next_replicas(partition);
        let keeps = |node: &NodeId| next.contains(node) && !corrupt.contains_key(node);
        let keepers = current.replicas(partition).iter().copied().filter(keeps).collect();
        let changed = self.before.as_ref().filter(|(node, _, rows)| rows.get(key) != copies.get(node));
        let destroyed = changed.map(|(_, cause, rows)| (*cause, rows.get(key).cloned().unwrap_or_default()));
        let holds = |placement: &Placement, node| placement.concerned(partition).contains(node);
        let affected = corrupt.iter().filter(|(node, _)| placements.iter().any(|placement| holds(placement, *node)));
        KeyState { copies, keepers, destroyed, corruption: affected.map(|(_, cause)| *cause).max() }
    }
}

/// The row of the verdict.
pub(super) fn fact(balance: &Balance) -> ExpectationFact {
    let lost = &balance.lost.anomalies;
    let excuses = [
        (balance.excused_by_fault, "fault"),
        (balance.excused_by_operator, "operator"),
        (balance.excused_by_clock, "clock"),
    ];
    let excused: u64 = excuses.iter().map(|(count, _)| count).sum();
    let causes: Vec<String> =
        excuses.iter().filter(|(count, _)| *count > 0).map(|(count, cause)| format!("{cause}: {count}")).collect();
    let causes = if causes.is_empty() { String::new() } else { format!(" ({})", causes.join(", ")) };
    ExpectationFact {
        name: NAME.to_string(),
        demanded: "0 lost".to_string(),
        observed: format!("{} lost, {excused} excused{causes}", lost.len()),
        examined: balance.lost.examined,
        held: if lost.is_empty() { Held::Yes } else { Held::No },
        note: lost.first().map(|first| first.explanation.clone()).unwrap_or_default(),
    }
}
