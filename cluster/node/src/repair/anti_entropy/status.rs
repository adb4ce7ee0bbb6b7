//! The repair status of this node, reported to clients and persisted across restarts.
//!
//! ```text
//!   ClientRepair { begin }  ▶ begun 3, ended 2, 17 of 64 partitions ... begun 3, ended 3, and each partition's last pass
//!   system/0/repaired/...   ▶ the same passes, as they were at most ten minutes before the node stopped
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Duration;

use engine::{Batch, Db, ScanLimits};
use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{AnyClusterWorld, Clock, Instant, Limit, World};
use tokio::sync::Notify;

use crate::coordinator::Coordinator;
use crate::metadata::Keyspaces;
use crate::repair::{Pass, Passes};
use crate::replica::system_key;
use crate::ring::PartitionId;
use crate::wire::{RepairPass, RepairState};
use crate::workers::{Status, unless_zero};

/// The key prefix of the records, and the end of that prefix's range.
const NAME: &[u8] = b"repaired/";
const BEHIND: &[u8] = b"repaired0";

/// Passes per record, about 200 KiB.
const IN_RECORD: Limit<usize> = Limit::new("repair passes in a stored record", 1_000, 1);

/// The minimum interval between saves, so that an idle node rarely writes.
const KEPT_EVERY: Duration = Duration::from_secs(600);

/// Repair scheduling state and results.
#[derive(Debug, Default)]
pub(crate) struct Repairs {
    state: Mutex<State>,
    bell: Notify,
}

#[derive(Debug, Default)]
struct State {
    passes: Passes,
    /// The numbers of the last pass requested, the last that a client waits for, and the last completed.
    begun: u64,
    awaited: u64,
    ended: u64,
    /// Partitions in which this node is known to have missed writes.
    hasty: BTreeSet<(u32, PartitionId)>,
    partitions: u32,
    done: u32,
    kept_at: Instant,
    /// The start of this process, until it has visited every partition once.
    unvisited_since_micros: Option<u64>,
    /// For each partition that was never verified, the end of the first attempt.
    unverified_since_micros: BTreeMap<(u32, PartitionId), u64>,
}

impl Repairs {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// The number of the last pass requested.
    pub(crate) fn begun(&self) -> u64 {
        self.state().begun
    }

    /// Whether a client is waiting for a pass to complete.
    pub(crate) fn is_awaited(&self) -> bool {
        let state = self.state();
        state.awaited > state.ended
    }

    /// Waits until a pass after number `begun` is requested.
    pub(crate) async fn is_begun_after(&self, begun: u64) {
        loop {
            let mut rung = std::pin::pin!(self.bell.notified());
            rung.as_mut().enable();
            if self.begun() > begun {
                return;
            }
            rung.await;
        }
    }

    /// Marks partitions as urgent and requests a pass that repairs them first.
    pub(crate) fn hasten(&self, partitions: impl Iterator<Item = (u32, PartitionId)>) {
        let mut state = self.state();
        state.hasty.extend(partitions);
        state.begun += 1;
        drop(state);
        self.bell.notify_waiters();
    }

    /// The number of urgent partitions left.
    pub(crate) fn hasty(&self) -> usize {
        self.state().hasty.len()
    }

    /// Whether a partition is urgent.
    pub(super) fn is_hasty(&self, partition: (u32, PartitionId)) -> bool {
        self.state().hasty.contains(&partition)
    }

    /// Starts a pass. Returns the partitions, urgent first and then least recently repaired, and drops the state of those no longer held.
    pub(super) fn begin(&self, held: &[(u32, PartitionId)]) -> Vec<(u32, PartitionId)> {
        let mut state = self.state();
        let mut partitions = held.to_vec();
        partitions.sort_by_key(|partition| {
            let ended_micros = state.passes.get(partition).map_or(0, |pass| pass.ended_micros);
            (!state.hasty.contains(partition), ended_micros, partition.1, partition.0)
        });
        let mut ordered = held.to_vec();
        ordered.sort_unstable();
        state.passes.retain(|partition, _| ordered.binary_search(partition).is_ok());
        state.hasty.retain(|partition| ordered.binary_search(partition).is_ok());
        state.unverified_since_micros.retain(|partition, _| ordered.binary_search(partition).is_ok());
        (state.partitions, state.done) = (partitions.len() as u32, 0);
        partitions
    }

    pub(super) fn done(&self) {
        self.state().done += 1;
    }

    /// Completes a pass unless it was interrupted, in which case clients wait for the next one.
    pub(super) fn end(&self, begun: u64) {
        let mut state = self.state();
        if state.done >= state.partitions {
            state.ended = state.ended.max(begun);
            state.unvisited_since_micros = None;
        }
    }

    pub(super) fn note(&self, keyspace: u32, partition: PartitionId, pass: Pass) {
        let mut state = self.state();
        state.hasty.remove(&(keyspace, partition));
        if pass.equal_micros == 0 {
            state.unverified_since_micros.entry((keyspace, partition)).or_insert(pass.ended_micros);
        }
        state.passes.insert((keyspace, partition), pass);
    }

    /// Drops the state of a partition whose keyspace is gone.
    pub(super) fn forget(&self, keyspace: u32, partition: PartitionId) {
        self.state().hasty.remove(&(keyspace, partition));
        self.is_led_by_another(keyspace, partition);
    }

    /// A partition that has just become urgent stays so.
    pub(super) fn is_led_by_another(&self, keyspace: u32, partition: PartitionId) {
        let mut state = self.state();
        state.passes.remove(&(keyspace, partition));
        state.unverified_since_micros.remove(&(keyspace, partition));
    }

    /// The time up to which all partitions that this node leads are verified; `None` if it leads none. One that was never verified
    /// counts from the time at which this node took it on.
    pub(crate) fn verified_until_micros(&self) -> Option<u64> {
        let state = self.state();
        let until = |(partition, pass): (_, &Pass)| match pass.equal_micros {
            0 => state.unverified_since_micros.get(partition).copied().unwrap_or(pass.ended_micros),
            micros => micros,
        };
        state.passes.iter().map(until).chain(state.unvisited_since_micros).min()
    }

    /// The time up to which a partition's replicas were last verified to be in sync.
    pub(super) fn equal_micros(&self, coordinator: &Coordinator, partition: PartitionId) -> u64 {
        let keyspace = coordinator.placement().keyspace();
        self.state().passes.get(&(keyspace, partition)).map_or(0, |pass| pass.equal_micros)
    }

    /// The number of purgeable tombstones that a partition's last pass found.
    pub(super) fn old_deletions(&self, of: (u32, PartitionId)) -> u64 {
        self.state().passes.get(&of).map_or(0, |pass| pass.old_deletions)
    }

    /// Loads the saved results, best effort.
    pub(super) async fn load(&self, world: &AnyClusterWorld, db: &Db) {
        self.state().unvisited_since_micros = Some(world.clock().wall().micros);
        let records = (Bound::Included(system_key(NAME)), Bound::Excluded(system_key(BEHIND)));
        let limits = ScanLimits { entries: usize::MAX, bytes: usize::MAX };
        let Ok(stored) = db.scan(records, limits, &db.snapshot()).await else { return };
        let passes =
            stored.entries.iter().filter_map(|(_, stored)| serde_json::from_slice::<Vec<_>>(&stored.value).ok());
        self.state().passes = passes.flatten().collect();
    }

    /// Saves the results if `KEPT_EVERY` has elapsed.
    pub(super) async fn keep(&self, world: &AnyClusterWorld, db: &Db) {
        let now = world.clock().now();
        let records: Vec<Vec<u8>> = {
            let mut state = self.state();
            if now.saturating_since(state.kept_at) < KEPT_EVERY {
                return;
            }
            state.kept_at = now;
            let passes: Vec<_> = state.passes.iter().collect();
            passes
                .chunks(IN_RECORD.get())
                .map(|passes| serde_json::to_vec(passes).expect("repair passes serialize to JSON"))
                .collect()
        };
        let mut batch = Batch::new().delete_range(system_key(NAME), Some(&system_key(BEHIND)));
        for (number, record) in (0_u32..).zip(records) {
            batch = batch.put(system_key(&[NAME, &number.to_be_bytes()].concat()), record);
        }
        let _ = db.write(batch).await;
    }

    /// Requests an unthrottled pass for which a client waits.
    pub(crate) fn request_pass(&self) {
        let mut state = self.state();
        state.begun += 1;
        state.awaited = state.begun;
        self.bell.notify_waiters();
    }

    /// The progress of the current pass, and each partition's last result.
    pub(crate) fn report(&self, keyspaces: &Keyspaces) -> RepairState {
        let state = self.state();
        let pass = |((keyspace, partition), pass): (&(u32, PartitionId), &Pass)| {
            Some(RepairPass {
                keyspace: keyspaces.label_of(*keyspace)?.to_string(),
                partition: u32::from(partition.0),
                ended_micros: pass.ended_micros,
                equal_micros: pass.equal_micros,
                rows: pass.rows,
                naive_bytes: pass.naive_bytes,
                sent_bytes: pass.sent_bytes,
                healed_rows: pass.healed_rows,
                obstacle: pass.obstacle.clone(),
            })
        };
        let passes = state.passes.iter().filter_map(pass).collect();
        let State { awaited: begun, ended, partitions, done, .. } = *state;
        RepairState { begun, ended, partitions, done, passes }
    }
}

impl Status for Repairs {
    fn entries(&self) -> Vec<(&'static str, Option<String>)> {
        vec![("partitions_behind", unless_zero(self.hasty() as u64))]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_that_verify_nothing_do_not_make_a_repair_younger() {
        let repairs = Repairs::default();
        let note = |partition, ended_micros, equal_micros| {
            repairs.note(1, PartitionId(partition), Pass { ended_micros, equal_micros, ..Pass::default() });
            repairs.verified_until_micros()
        };
        assert_eq!(repairs.verified_until_micros(), None);
        assert_eq!([note(0, 10, 0), note(0, 20, 0), note(1, 30, 28), note(0, 40, 38)], [10, 10, 10, 28].map(Some));
        repairs.is_led_by_another(1, PartitionId(1));
        assert_eq!(repairs.verified_until_micros(), Some(38));
    }

    #[test]
    fn a_partition_of_a_dropped_keyspace_is_no_longer_behind() {
        let repairs = Repairs::default();
        repairs.hasten([(1, PartitionId(0))].into_iter());
        repairs.is_led_by_another(1, PartitionId(0));
        assert_eq!(repairs.hasty(), 1);
        repairs.forget(1, PartitionId(0));
        assert_eq!(repairs.hasty(), 0);
    }

    #[test]
    fn a_pass_that_was_interrupted_has_not_ended() {
        let (repairs, held) = (Repairs::default(), [(1, PartitionId(0)), (1, PartitionId(1))]);
        repairs.begin(&held);
        repairs.done();
        repairs.hasten(held[1..].iter().copied());
        repairs.end(1);
        assert_eq!(repairs.state().ended, 0);
        assert_eq!(repairs.begin(&held)[0], held[1], "partitions with missed writes come first");
        repairs.done();
        repairs.done();
        repairs.end(2);
        assert_eq!(repairs.state().ended, 2);
    }
}
