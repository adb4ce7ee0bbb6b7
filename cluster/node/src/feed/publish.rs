//! Moves changes from the outboxes of one partition to its shard.
//!
//! After a failure nothing is repeated here. The outboxes still have what the shard lacks, and the agendas list them.

use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use stormglass_world::{linger, probe};

use super::retention::expire;
use super::store::{ShardWriter, segment};
use super::{APPEND_MAX, Segment, last_versions};
use crate::api::{RegisterCommand, RegisterReply};
use crate::context::NodeContext;
use crate::coordinator::caspaxos::{Store, unexpected};
use crate::coordinator::{Backlog, Shard, ShardLimits};
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::register::{Condition, Upkeep};
use crate::rpc::together;
use crate::versioning::StoredChange;

/// The keys that are read or trimmed at a time.
const AT_ONCE: usize = 16;

/// An append has no more keys and bytes than this, but at least one change.
const KEYS_MAX: usize = 256;
const BYTES_MAX: usize = 256 << 10;

/// An append that takes longer may lack a quorum, and stops holding up other shards.
const TURN_MAX: Duration = Duration::from_secs(3);

struct Publisher<'a> {
    context: &'a NodeContext,
    rows: Store<'a>,
    shard: ShardWriter<'a>,
}

/// Does the work for one shard, and leaves in `backlog` which head it has trimmed.
pub(crate) async fn publish(
    context: &NodeContext,
    (keyspace, partition): Shard,
    backlog: &mut Backlog,
) -> Result<(), Error> {
    let trimmed = backlog.trimmed.take();
    let Some(settings) = context.keyspaces().tracking(keyspace).and_then(|tracking| tracking.feed) else {
        return Ok(());
    };
    let Some(store) = settings.store else { return Ok(()) };
    let Some(rows) = Store::numbered(context, keyspace, None).await? else { return Ok(()) };
    let Some(feed) = Store::numbered(context, store, None).await? else { return Ok(()) };
    let mut publisher = Publisher { context, rows, shard: ShardWriter::open(feed, partition.0).await? };
    let trimming = if publisher.shard.version == trimmed { Ok(()) } else { publisher.trim_last_append().await };
    // Retention comes first, because on a full disk nothing else succeeds.
    if let Some(noted) = backlog.limits {
        let limits = ShardLimits {
            retention_micros: settings.retention_micros,
            max_bytes: settings.max_bytes.and(noted.max_bytes),
        };
        match expire(&mut publisher.shard, limits, trimming.is_ok()).await {
            Ok(true) => publisher.rows.target.coordinator.note_retention_check(partition, limits),
            Ok(false) => {}
            Err(_) => {
                probe("feed: retention fails");
                Metrics::add(&context.metrics.feed_retention_failures, 1);
            }
        }
    }
    trimming?;
    backlog.trimmed = publisher.shard.version;
    // A failing append would use up the reserve with its promises. A row's proposal shows for free whether a majority has space.
    if let Some(key) = backlog.keys.first().filter(|_| context.db().is_short_of_space()) {
        publisher.rows.upkeep(key.clone(), Upkeep::Rewrite).await?;
    }
    while !backlog.keys.is_empty() {
        let changes = publisher.collect(&mut backlog.keys).await?;
        if !changes.is_empty() && !publisher.publish(changes).await? {
            return Ok(());
        }
    }
    backlog.trimmed = publisher.shard.version;
    Ok(())
}

impl Publisher<'_> {
    async fn trim_last_append(&self) -> Result<(), Error> {
        let ShardWriter { feed, head, number: shard, .. } = &self.shard;
        match head.untrimmed_segment() {
            // Retention deletes only what has been trimmed.
            Some(number) => self.trim(&segment(feed, *shard, number).await?.unwrap_or_default().changes).await,
            None => self.trim(head.untrimmed()).await,
        }
    }

    /// Removes published changes from their outboxes.
    async fn trim(&self, changes: &[StoredChange]) -> Result<(), Error> {
        let untrimmed: Vec<_> = last_versions(changes).into_iter().collect();
        for keys in untrimmed.chunks(AT_ONCE) {
            let trims = keys.iter().map(|(key, version)| self.rows.upkeep(key.clone(), Upkeep::Trim(*version)));
            together(trims.map(Box::pin).collect()).await.into_iter().collect::<Result<(), Error>>()?;
        }
        Ok(())
    }

    /// Reads the outboxes of some of the keys, and removes those keys whose changes all fit.
    async fn collect(&self, keys: &mut BTreeSet<Bytes>) -> Result<Vec<StoredChange>, Error> {
        let mut all = Vec::new();
        let mut bytes = 0;
        let at_once = (BYTES_MAX / self.context.flow.row_sizes.mean(self.rows.id()).max(1)).clamp(1, AT_ONCE);
        let first: Vec<Bytes> = keys.iter().take(KEYS_MAX).cloned().collect();
        let read_outbox = Upkeep::ReadOutbox(self.shard.feed.id());
        for some in first.chunks(at_once) {
            let reads = some.iter().map(|key| self.rows.run(RegisterCommand::upkeep(key.clone(), read_outbox)));
            for (key, read) in some.iter().zip(together(reads.map(Box::pin).collect()).await) {
                let RegisterReply::Changes(changes) = read? else { return Err(unexpected()) };
                for mut change in changes {
                    change.key = key.clone();
                    bytes += change.encoded_len();
                    if !all.is_empty() && (bytes > BYTES_MAX || all.len() >= APPEND_MAX.get()) {
                        return Ok(all);
                    }
                    all.push(change);
                }
                keys.remove(key);
            }
            if bytes >= BYTES_MAX {
                break;
            }
        }
        Ok(all)
    }

    /// Appends and trims. Returns `false` if another publisher was first.
    async fn publish(&mut self, changes: Vec<StoredChange>) -> Result<bool, Error> {
        let new = Segment { changes, appended_micros: self.shard.now_micros() };
        let context = self.context;
        if !in_turn(context, new.encoded_len(), self.append(&new)).await? {
            probe("feed: another publisher has appended first");
            new.changes.iter().for_each(|change| self.rows.target.coordinator.note_unpublished(&change.key));
            return Ok(false);
        }
        linger(&context.world, "a publisher waits before it trims").await;
        self.trim(&new.changes).await.map(|()| true)
    }

    /// Returns whether the shard now ends with these changes.
    async fn append(&mut self, new: &Segment) -> Result<bool, Error> {
        let shard = &mut self.shard;
        if !shard.head.is_reserved && !shard.replace(shard.head.reserve()).await? {
            return Ok(false);
        }
        if shard.head.is_full {
            probe("feed: a full head becomes a segment");
            shard.store(shard.head.number, &shard.head.open, None).await?;
        }
        probe("feed: an append is stored as a segment");
        let is_own = shard.store(shard.head.reserved(), new, Some(Condition::Absent)).await?;
        let other = if is_own { None } else { segment(&shard.feed, shard.number, shard.head.reserved()).await? };
        let next = shard.head.append_segment(other.as_ref().unwrap_or(new));
        linger(&self.context.world, "a publisher waits before it appends").await;
        Ok(shard.replace(next).await? && is_own)
    }
}

/// Runs an append within the node's budget for them, so that clients' rows do not queue behind a whole backlog.
async fn in_turn<T>(context: &NodeContext, bytes: usize, append: impl Future<Output = T>) -> T {
    let slot = context.flow.budgets.appends.wait_for(bytes).await;
    let mut append = pin!(append);
    tokio::select! {
        biased;
        result = &mut append => return result,
        () = context.sleep(TURN_MAX) => drop(slot),
    }
    append.await
}
