//! The fault budget: which replicas a plan's faults may damage, and which guarantees still hold.
//!
//! ```text
//!   a replica  forgets   restored from an old backup, a lying sync plus a power loss, a lost or corrupt WAL tail:
//!                        it answers, possibly with data older than it acknowledged
//!              refuses   a corrupt table: the checksum fails, and the replica returns an error
//!              is gone   wiped: it is rebuilt before it serves, and loses nothing as long as the other replicas have all the data
//!
//!   N replicas, D of them damaged, F of those forgetful; writes wait for W, reads for R
//!   no lost writes          D < W                  an acknowledging replica still has the write
//!   no stale reads          F < R + W - N          every read reaches such a replica
//!   any clocks              F < 2W - N              every write asks such a replica; otherwise both need accurate clocks
//!   eventual availability   N - D >= max(R, W)
//! ```
//!
//! This resembles the fault atlas of TigerBeetle's simulator, which tracks the corrupted blocks of each replica. The worst-affected
//! partition counts. Within the budget, a lost write, a stale read or permanent unavailability is a bug. Beyond it, only clear errors
//! are required. A value that was never written, or a panic, is always a bug.
//!
//! These do not count as damage: a failed disk call or a failed sync at `durability: always` (no acknowledgement depended on it), a
//! kill (the page cache survives), and all network and clock faults.

use std::collections::BTreeMap;

use cluster::coordinator::Level;
use cluster::metadata::WriteOrder;
use cluster::ring::Placement;
use cluster::world::NodeId;

use super::background::KeyspaceKind;
use super::plan::{Durability, Scenario};
use super::{MetadataFault, Metric};
use crate::fault::{Circumstances, Damage, Fault, NodeChoice, Start, Victims};
use crate::history::OperationKind;

/// The worst-case damage, and the quorum sizes that decide which guarantees remain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Budget {
    /// N: the replication factor.
    pub copies: usize,
    /// D: the most damaged replicas of any partition.
    pub damaged: usize,
    /// F: the most replicas of any partition that may silently lose data.
    pub forgetful: usize,
    /// Whether some damaged replica is rebuilt from the others.
    pub is_filled: bool,
    /// R: the replicas that a read waits for.
    pub read: usize,
    /// W: the replicas that a write or a delete waits for, whichever is fewer.
    pub write: usize,
}

impl Budget {
    /// Whether no acknowledged write may be lost.
    pub fn keeps(&self) -> bool {
        self.damaged < self.write
    }

    /// Like [`Self::keeps`], but under consensus one surviving copy is not enough. After an undetected rollback, a majority may lack a
    /// chosen value, and its next ballot overwrites that copy. The durability ledger still checks the writes that did not need the disk.
    pub(crate) fn keeps_in(&self, plan: &Scenario) -> bool {
        let rolls_back = plan.faults.iter().any(|fault| matches!(fault.action, Fault::RestoreBackup { .. }));
        self.keeps() && !(rolls_back && self.forgetful > 0 && plan.workload.target.uses_consensus())
    }

    /// Whether no read may be stale.
    pub fn is_fresh(&self) -> bool {
        // With W or more replicas damaged, a rebuild may miss acknowledged writes.
        let forgetful = if self.is_filled && !self.keeps() { self.damaged } else { self.forgetful };
        forgetful + self.copies < self.read + self.write
    }

    /// Whether enough undamaged replicas remain to serve every operation.
    pub fn serves(&self) -> bool {
        self.damaged + self.read.max(self.write) <= self.copies
    }
}

/// Whether operators may change the placement during the run.
fn may_move_data(plan: &Scenario) -> bool {
    let moves = |fault: &Fault| matches!(fault, Fault::Metadata(MetadataFault::Drain | MetadataFault::Rebalance));
    plan.cluster.buggify || plan.faults.iter().any(|fault| moves(&fault.action))
}

/// Records damage to a node, keeping the more severe kind.
pub(crate) fn note(nodes: &mut BTreeMap<NodeId, Damage>, node: NodeId, damage: Damage) {
    let known = nodes.entry(node).or_insert(damage);
    *known = (*known).max(damage);
}

/// The damage that an action does to its targets' acknowledged data, if any.
pub(crate) fn damage(plan: &Scenario, action: &Fault) -> Option<Damage> {
    let actions = || plan.faults.iter().map(|fault| &fault.action);
    action.damage(Circumstances {
        is_volatile: plan.cluster.durability != Durability::Always,
        // A wipe cuts the power only to a disk that it empties anyway.
        loses_power: actions().any(|action| action.takes_power() && !matches!(action, Fault::Wipe { .. })),
    })
}

/// An upper bound on how often a fault occurs.
fn times_at_most(times: Start) -> usize {
    match times {
        Start::At { .. } | Start::When(_) => 1,
        Start::Every { every, from_micros, until_micros } => {
            usize::try_from((until_micros - from_micros) / every.least_micros.max(1)).unwrap_or(usize::MAX)
        }
    }
}

impl Scenario {
    /// The worst that its faults can do, whatever the seed.
    pub fn budget(&self) -> Budget {
        let mut nodes: BTreeMap<NodeId, Damage> = BTreeMap::new();
        // Randomly chosen nodes may all be distinct and all in one replica set.
        let mut open_damaged = 0;
        let mut open_forgetful = 0;
        let mut is_filled = false;
        for fault in &self.faults {
            let Some(damage) = damage(self, &fault.action) else { continue };
            match fault.action.victims() {
                Victims::One(NodeChoice::Named(node)) => note(&mut nodes, node, damage),
                Victims::All => self.cluster.nodes().for_each(|node| note(&mut nodes, node, damage)),
                Victims::One(NodeChoice::Any) => {
                    let count = times_at_most(fault.times).min(usize::from(self.cluster.node_count));
                    open_damaged += count;
                    open_forgetful += if damage == Damage::Forgets { count } else { 0 };
                    is_filled |= damage == Damage::Gone;
                }
            }
        }
        let mut budget = self.budget_with(&nodes);
        budget.damaged = (budget.damaged + open_damaged).min(budget.copies);
        budget.forgetful = (budget.forgetful + open_forgetful).min(budget.copies);
        budget.is_filled |= is_filled;
        budget
    }

    /// The budget for a given set of damaged nodes.
    pub fn budget_with(&self, nodes: &BTreeMap<NodeId, Damage>) -> Budget {
        let copies = usize::from(self.cluster.replication);
        let members: Vec<NodeId> = self.cluster.nodes().collect();
        let placed = || {
            let plain = Placement::new(1, &members, copies, self.cluster.partition_count).ok()?;
            plain.in_zones(self.zones.clone()).ok()
        };
        // Without damage, placement is irrelevant. After a move, any nodes may share a partition.
        let placement = if nodes.is_empty() || may_move_data(self) { None } else { placed() };
        let worst = |counts: &dyn Fn(Damage) -> bool| match &placement {
            None => nodes.values().filter(|damage| counts(**damage)).count().min(copies),
            Some(placement) => {
                let hit = |node: &&NodeId| nodes.get(node).is_some_and(|damage| counts(*damage));
                let of = |partition| placement.replicas(partition).iter().filter(hit).count();
                placement.all().map(of).max().unwrap_or(0)
            }
        };
        // For `local_quorum`, use the data centre with the fewest replicas.
        let near = |placement: &Placement| {
            let centres = |replicas: &[NodeId]| {
                let mut centres: BTreeMap<&str, usize> = BTreeMap::new();
                replicas.iter().for_each(|node| *centres.entry(self.data_centre(*node)).or_default() += 1);
                centres.into_values().min().unwrap_or(copies)
            };
            placement.all().map(|partition| centres(placement.replicas(partition))).min().unwrap_or(copies)
        };
        let level = |kind| {
            let level = self.workload.consistency.of(kind);
            let of = if level == Level::LocalQuorum { placed().as_ref().map_or(copies, near) } else { copies };
            level.required(of).unwrap_or(copies)
        };
        let sends_deletes = self.workload.mix.of(OperationKind::Delete) > 0;
        let write = level(OperationKind::Write);
        Budget {
            copies,
            damaged: worst(&|_| true),
            forgetful: worst(&|damage| damage == Damage::Forgets),
            is_filled: nodes.values().any(|damage| *damage == Damage::Gone),
            read: level(OperationKind::Read),
            write: if sends_deletes { write.min(level(OperationKind::Delete)) } else { write },
        }
    }

    /// Whether it has an expectation of its own for lost writes.
    pub(crate) fn counts_losses(&self) -> bool {
        [Metric::LostWrites, Metric::EverLostWrites, Metric::LostFinalWrites]
            .into_iter()
            .any(|metric| self.bounds(metric))
    }

    /// Whether all clocks stay accurate throughout the run.
    pub fn clocks_in_step(&self) -> bool {
        self.clocks.is_empty() && !self.faults.iter().any(|fault| fault.action.declaration().moves_clocks())
    }

    /// Whether the nodes' guarded times stay accurate: the clocks do, or the only faults are jumps too large and too brief to be followed.
    /// Buggify restarts nodes, and shortens the time for which they ignore a jump.
    pub(crate) fn keeps_true_time(&self) -> bool {
        let is_large = |by_micros: i64| by_micros.unsigned_abs() > 2 * self.cluster.max_clock_offset_micros;
        let is_ignored = |action: &Fault| matches!(action, Fault::ClockSkew { by_micros, .. } if is_large(*by_micros));
        let is_plain = self.clocks.is_empty() && !self.cluster.buggify && self.workload.duration_micros < 300_000_000;
        self.clocks_in_step() || (is_plain && self.faults.iter().all(|fault| is_ignored(&fault.action)))
    }

    /// Whether a write supersedes all earlier ones whatever the clocks say: siblings are kept, writes go through consensus, or each
    /// asks a replica that has kept the others.
    pub(crate) fn needs_no_clocks(&self, budget: &Budget) -> bool {
        let target = self.workload.target;
        let levels = [self.workload.consistency.write, self.workload.consistency.delete];
        let are_local = levels.contains(&Level::LocalQuorum) && !self.zones.is_empty();
        let forgetful = if budget.keeps() { budget.forgetful } else { budget.damaged };
        let writes_intersect = !are_local && forgetful + budget.copies < 2 * budget.write;
        target.uses_consensus()
            || target.kind() == Some(KeyspaceKind::Siblings)
            || (self.cluster.order == WriteOrder::Quorum && writes_intersect)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::accepted;

    #[track_caller]
    fn promises(lines: &str, keeps: bool, is_fresh: bool, serves: bool) {
        let budget = accepted(lines).budget();
        assert_eq!((budget.keeps(), budget.is_fresh(), budget.serves()), (keeps, is_fresh, serves), "{budget:?}");
    }

    #[test]
    fn without_damage_everything_is_promised_that_the_levels_promise() {
        promises("faults: [{ at: 1s, crash: { node: all, power: lost } }]", true, true, true);
        promises("workload: { consistency: { read: one, write: one } }", true, false, true);
    }

    #[test]
    fn one_copy_that_refuses_costs_nothing_and_one_that_forgets_costs_freshness() {
        promises("faults: [{ at: 1s, bit_rot: { node: n1, file: table } }]", true, true, true);
        promises("faults: [{ at: 1s, restore_backup: { node: n1, taken: 500ms } }]", true, false, true);
        promises(
            "workload: { consistency: { write: all } }\nfaults: [{ at: 1s, restore_backup: { node: n1, taken: 500ms } }]",
            true,
            true,
            false,
        );
    }

    #[test]
    fn a_new_disk_forgets_nothing_where_it_is_filled_first() {
        promises("faults: [{ at: 1s, wipe: { node: n1 } }]", true, true, true);
    }

    #[test]
    fn clocks_matter_only_where_a_write_may_miss_the_one_before() {
        let needs_clocks = |lines: &str| {
            let plan = accepted(lines);
            !plan.needs_no_clocks(&plan.budget())
        };
        assert!(!needs_clocks("faults: [{ at: 1s, wipe: { node: n1 } }]"));
        assert!(needs_clocks("workload: { consistency: { read: all, write: one } }"));
        assert!(needs_clocks("cluster: { order: clock }\nworkload: { target: keyspace }"));
        assert!(needs_clocks("faults: [{ at: 1s, restore_backup: { node: n1, taken: 500ms } }]"));
    }

    #[test]
    fn two_of_three_copies_are_more_than_a_quorum_can_lose() {
        let two = "faults: [{ at: 1s, wipe: { node: n1 } }, { at: 5s, wipe: { node: n2 } }]";
        promises(two, false, false, false);
        promises("faults: [{ every: 2s..3s, wipe: { node: any, down: 1s } }]", false, false, false);
        promises("cluster: { durability: none }\nfaults: [{ at: 1s, crash: { node: all } }]", false, false, false);
    }

    #[test]
    fn damaged_nodes_that_share_no_key_add_up_to_one_copy() {
        let apart = "cluster: { nodes: 2, replication: 1, partitions: 2 }\nfaults: [{ at: 1s, wipe: { node: n1 } }, { at: 5s, wipe: { node: n2 } }]";
        assert_eq!(accepted(apart).budget().damaged, 1);
    }

    #[test]
    fn damaged_nodes_may_share_a_key_once_operators_move_data() {
        let wipes = "faults: [{ at: 1s, wipe: { node: n1 } }, { at: 5s, wipe: { node: n3 } }]";
        let zones = "zones: { n1: a, n2: b, n3: a, n4: b }";
        let damaged = |buggify| {
            let cluster = format!("cluster: {{ nodes: 4, replication: 2, buggify: {buggify}, {zones} }}");
            accepted(&format!("{cluster}\n{wipes}")).budget().damaged
        };
        assert_eq!([damaged(false), damaged(true)], [1, 2]);
    }

    #[test]
    fn a_lying_sync_is_no_damage_while_the_power_stays() {
        let lie = "{ at: 1s, lying_sync: { node: n1, file: wal } }";
        promises(&format!("faults: [{lie}]"), true, true, true);
        promises(&format!("faults: [{lie}, {{ at: 2s, crash: {{ node: n2 }} }}]"), true, false, true);
    }
}
