//! The keys whose outboxes this node is to publish, by feed shard. A proposer notes each key that it leaves with changes.
//!
//! This is only a list of where to look. A key that is missing here is found through the replicas' agendas (`replica/indexes/agenda.rs`).
//! Publishing costs more than the write that admission has counted, so writes wait while their keyspace's feed is behind.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{Clock, Instant, World, probe};
use tokio::sync::Notify;

use crate::coordinator::Coordinator;
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode};
use crate::ring::PartitionId;
use crate::versioning::{ReadRow, Stamp};

/// Further keys are not noted while a node has this many bytes of them.
const BYTES_MAX: usize = 16 << 20;
const KEY_OVERHEAD_BYTES: usize = 64;

/// A feed is behind once rows of this size in all have waited this long.
const LAG_BYTES_MAX: usize = 256 << 10;
const LAG_MAX: Duration = Duration::from_secs(1);

/// A shard that is further behind may lack a quorum, and holds up only its own writes.
const LAG_STUCK: Duration = Duration::from_secs(5);

const LAG_POLL: Duration = Duration::from_millis(20);

/// The size of some unpublished rows, and when the first was written.
#[derive(Debug, Clone, Copy)]
struct Lag {
    since: Instant,
    bytes: usize,
}

/// A keyspace id and one of its partitions.
pub(crate) type Shard = (u32, PartitionId);

/// What a shard may keep.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ShardLimits {
    pub(crate) retention_micros: u64,
    pub(crate) max_bytes: Option<u64>,
}

/// The work for one shard.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    pub(crate) keys: BTreeSet<Bytes>,
    /// Set if they are to be applied.
    pub(crate) limits: Option<ShardLimits>,
    /// The version of a head whose last changes this node has trimmed from their outboxes.
    pub(crate) trimmed: Option<Stamp>,
    lag: Option<Lag>,
}

#[derive(Debug, Default)]
pub(in crate::coordinator) struct Unpublished {
    state: Mutex<State>,
    bell: Notify,
}

#[derive(Debug, Default)]
struct State {
    backlogs: BTreeMap<Shard, Backlog>,
    /// The shards that a task is working on.
    busy: BTreeMap<Shard, Option<Lag>>,
    bytes: usize,
}

impl State {
    /// The size of the overdue writes that hold up those of a shard.
    fn late_bytes(&self, own: Shard, now: Instant) -> usize {
        let (keyspace, _) = own;
        let mut bytes = 0;
        for (shard, lag) in self.busy.range((keyspace, PartitionId(0))..=(keyspace, PartitionId(u16::MAX))) {
            let Some(lag) = lag else { continue };
            let age = now.saturating_since(lag.since);
            if age > LAG_MAX && (age < LAG_STUCK || *shard == own) {
                let later = self.backlogs.get(shard).and_then(|backlog| backlog.lag);
                bytes += lag.bytes + later.map_or(0, |later| later.bytes);
            }
        }
        bytes
    }

    fn waiting(&self) -> impl Iterator<Item = Shard> {
        let has_work = |backlog: &Backlog| backlog.limits.is_some() || !backlog.keys.is_empty();
        let waiting =
            self.backlogs.iter().filter(move |(shard, backlog)| has_work(backlog) && !self.busy.contains_key(shard));
        waiting.map(|(shard, _)| *shard)
    }
}

/// The size of the values that a proposal adds to the feed. It may batch many writes, whose earlier values stay in the outbox.
pub(in crate::coordinator) fn written_bytes(before: Option<&ReadRow>, row: &ReadRow) -> usize {
    if before.is_some_and(|before| before.version() == row.version()) {
        return 0;
    }
    let growth = row.stored.len().saturating_sub(before.map_or(0, |before| before.stored.len()));
    growth.max(row.row.value.as_ref().map_or(0, Bytes::len))
}

impl Coordinator {
    fn backlogs(&self) -> MutexGuard<'_, State> {
        self.unpublished.state.lock()
    }

    /// Waits until the key's feed has caught up, and refuses the write if that takes too long.
    pub(in crate::coordinator) async fn await_feed(
        &self,
        key: &[u8],
        is_intent: bool,
        until: Instant,
    ) -> Result<(), Error> {
        let shard = (self.placement.keyspace(), self.placement.partition_of(key));
        let clock = self.world.clock();
        // A transaction needs all its keys, and would starve if each were refused as readily as a single write.
        let bytes_max = if is_intent { 8 * LAG_BYTES_MAX } else { LAG_BYTES_MAX };
        while self.backlogs().late_bytes(shard, clock.now()) > bytes_max {
            probe("feed: a backlog delays a write");
            if clock.now() >= until {
                Metrics::add(&self.metrics.requests_shed, 1);
                let reason = "the keyspace is overloaded: its change feed is behind; try again later";
                return Err(Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Backlog));
            }
            clock.sleep_until(clock.now() + LAG_POLL).await;
        }
        Ok(())
    }

    pub(crate) fn note_unpublished(&self, key: &[u8]) {
        self.note_unpublished_row(key, 0, self.world.clock().now());
    }

    pub(in crate::coordinator) fn note_unpublished_row(&self, key: &[u8], bytes: usize, now: Instant) {
        let shard = (self.placement.keyspace(), self.placement.partition_of(key));
        let mut state = self.backlogs();
        state.backlogs.entry(shard).or_default().lag.get_or_insert(Lag { since: now, bytes: 0 }).bytes += bytes;
        // The key may be a slice of a large frame.
        if state.bytes < BYTES_MAX && state.backlogs.entry(shard).or_default().keys.insert(Bytes::copy_from_slice(key))
        {
            state.bytes += key.len() + KEY_OVERHEAD_BYTES;
            self.unpublished.bell.notify_one();
        }
    }

    pub(crate) fn note_retention_check(&self, partition: PartitionId, limits: ShardLimits) {
        let mut state = self.backlogs();
        let noted = &mut state.backlogs.entry((self.placement.keyspace(), partition)).or_default().limits;
        *noted =
            Some(ShardLimits { max_bytes: limits.max_bytes.or(noted.and_then(|noted| noted.max_bytes)), ..limits });
        self.unpublished.bell.notify_one();
    }

    /// Waits until some shard of any keyspace has work, and no task.
    pub(crate) async fn has_unpublished(&self) {
        while self.backlogs().waiting().next().is_none() {
            self.unpublished.bell.notified().await;
        }
    }

    pub(crate) fn waiting_shards(&self) -> Vec<Shard> {
        self.backlogs().waiting().collect()
    }

    /// Takes a shard's work. It is not offered again before [`Self::end_publishing`].
    pub(crate) fn begin_publishing(&self, shard: Shard) -> Backlog {
        let mut state = self.backlogs();
        let backlog = state.backlogs.remove(&shard).unwrap_or_default();
        state.bytes -= backlog.keys.iter().map(|key| key.len() + KEY_OVERHEAD_BYTES).sum::<usize>();
        state.busy.insert(shard, backlog.lag);
        backlog
    }

    pub(crate) fn end_publishing(&self, shard: Shard, trimmed: Option<Stamp>) {
        let mut state = self.backlogs();
        state.busy.remove(&shard);
        if trimmed.is_some() {
            state.backlogs.entry(shard).or_default().trimmed = trimmed;
        }
        self.unpublished.bell.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_shard_holds_up_its_keyspace_and_a_stuck_one_only_itself() {
        let since = Instant::default();
        let mut state = State::default();
        state.busy.insert((7, PartitionId(0)), Some(Lag { since, bytes: 2 * LAG_BYTES_MAX }));
        let shards = [(7, PartitionId(0)), (7, PartitionId(1)), (8, PartitionId(0))];
        let after = |age| shards.map(|shard| state.late_bytes(shard, since + age) > 0);
        assert_eq!(after(LAG_MAX), [false; 3]);
        assert_eq!(after(2 * LAG_MAX), [true, true, false]);
        assert_eq!(after(LAG_STUCK), [true, false, false]);
    }
}
