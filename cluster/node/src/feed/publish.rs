//! Moves changes from the outboxes of one partition to its shard, and removes those that have outlived the retention.
//!
//! After a failure nothing is repeated here. The outboxes still have what the shard lacks, and the agendas list them.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use engine::world::{Limit, linger, probe};
use prost::Message;

use super::store::{head, segment};
use super::{APPEND_MAX, Head};
use crate::api::{RegisterCommand, RegisterReply};
use crate::context::NodeContext;
use crate::coordinator::{Backlog, Shard};
use crate::internal_keys;
use crate::outcome::Error;
use crate::register::{Condition, Upkeep};
use crate::replication::{Store, unexpected};
use crate::rpc::together;
use crate::versioning::{Stamp, StoredChange};

/// The keys that are read or trimmed at a time.
const AT_ONCE: usize = 16;

/// An append has no more keys and bytes than this, but at least one change.
const KEYS_MAX: usize = 256;
const BYTES_MAX: usize = 1 << 20;

/// The segments that retention removes between two appends.
const REMOVED_MAX: Limit<u64> = Limit::new("segments of a feed removed at once", 64, 1);

struct Publisher<'a> {
    context: &'a NodeContext,
    rows: Store<'a>,
    feed: Store<'a>,
    shard: u16,
    head: Head,
    version: Option<Stamp>,
}

/// Does the work for one shard, and leaves in `backlog` which head it has trimmed.
pub(crate) async fn publish(
    context: &NodeContext,
    (keyspace, partition): Shard,
    backlog: &mut Backlog,
) -> Result<(), Error> {
    let trimmed = backlog.trimmed.take();
    let Some(settings) = context.keyspaces().tracking(keyspace).and_then(|it| it.feed) else { return Ok(()) };
    let Some(store) = settings.store else { return Ok(()) };
    let (rows, feed) = (Store::numbered(context, keyspace, None).await?, Store::numbered(context, store, None).await?);
    let Some((rows, feed)) = rows.zip(feed) else { return Ok(()) };
    let (head, version) = head(&feed, partition.0).await?;
    let mut publisher = Publisher { context, rows, feed, shard: partition.0, head, version };
    if version != trimmed {
        publisher.trim().await?;
    }
    while !backlog.keys.is_empty() {
        let changes = publisher.collect(&mut backlog.keys).await?;
        if !changes.is_empty() && !publisher.append(changes).await? {
            return Ok(());
        }
    }
    if backlog.checks_retention && publisher.expire(settings.retention_micros).await? {
        publisher.rows.target.coordinator.note_retention_check(partition);
    }
    backlog.trimmed = publisher.version;
    Ok(())
}

impl Publisher<'_> {
    /// Removes the head's last changes from their outboxes.
    async fn trim(&self) -> Result<(), Error> {
        let untrimmed: BTreeMap<Bytes, Stamp> = self.head.untrimmed();
        for keys in Vec::from_iter(untrimmed).chunks(AT_ONCE) {
            let trims = keys.iter().map(|(key, version)| self.rows.upkeep(key.clone(), Upkeep::Trim(*version)));
            together(trims.map(Box::pin).collect()).await.into_iter().collect::<Result<(), Error>>()?;
        }
        Ok(())
    }

    /// Reads the outboxes of some of the keys, and removes those keys whose changes all fit.
    async fn collect(&self, keys: &mut BTreeSet<Bytes>) -> Result<Vec<StoredChange>, Error> {
        let (mut all, mut bytes) = (Vec::new(), 0);
        for some in Vec::from_iter(keys.iter().take(KEYS_MAX).cloned()).chunks(AT_ONCE) {
            let read =
                |key: &Bytes| self.rows.run(RegisterCommand::upkeep(key.clone(), Upkeep::ReadOutbox(self.feed.id())));
            for (key, read) in some.iter().zip(together(some.iter().map(read).map(Box::pin).collect()).await) {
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
        }
        Ok(all)
    }

    /// Returns `false` if another publisher was first.
    async fn append(&mut self, changes: Vec<StoredChange>) -> Result<bool, Error> {
        if self.head.is_full {
            probe("feed: a full head becomes a segment");
            let key = internal_keys::segment(self.shard, self.head.number);
            self.feed.write(key, Some(self.head.open.encode_to_vec().into()), None).await?;
        }
        linger(&self.context.world, "a publisher waits before it appends").await;
        let keys: BTreeSet<Bytes> = changes.iter().map(|change| change.key.clone()).collect();
        if !self.replace(self.head.append(changes, self.now_micros())).await? {
            probe("feed: another publisher has appended first");
            keys.iter().for_each(|key| self.rows.target.coordinator.note_unpublished(key));
            return Ok(false);
        }
        linger(&self.context.world, "a publisher waits before it trims").await;
        self.trim().await.map(|()| true)
    }

    /// Returns `false` if the head has changed since it was read.
    async fn replace(&mut self, next: Head) -> Result<bool, Error> {
        let condition = self.version.map_or(Condition::Absent, Condition::Version);
        let value = Some(next.encode_to_vec().into());
        let version = self.feed.write(internal_keys::head(self.shard), value, Some(condition)).await?;
        if version.is_some() {
            (self.head, self.version) = (next, version);
        }
        Ok(version.is_some())
    }

    fn now_micros(&self) -> u64 {
        self.feed.target.coordinator.time_of_most().micros
    }

    /// Moves the horizon past the old segments, and then deletes them. Returns whether there may be more.
    async fn expire(&mut self, retention_micros: u64) -> Result<bool, Error> {
        // With a wrong clock, changes could be removed early.
        if self.version.is_none() || !self.feed.target.coordinator.knows_time().await {
            return Ok(false);
        }
        let old = self.now_micros().saturating_sub(retention_micros);
        let (mut next, most) = (self.head.clone(), self.head.first() + REMOVED_MAX.get());
        while next.first() < most {
            let oldest = match next.first() == next.number {
                true => Some(next.open.clone()),
                false => segment(&self.feed, self.shard, next.first()).await?,
            };
            let Some(oldest) = oldest.filter(|it| !it.changes.is_empty() && it.appended_micros < old) else { break };
            next = next.without_oldest(oldest.changes.len());
        }
        if next != self.head && !self.replace(next).await? {
            return Ok(false);
        }
        let gone = Vec::from_iter(self.head.deleted + 1..self.head.first());
        for numbers in gone.chunks(AT_ONCE) {
            probe("feed: segments are deleted after their retention");
            let deletes = numbers.iter().map(|it| self.feed.write(internal_keys::segment(self.shard, *it), None, None));
            together(deletes.map(Box::pin).collect()).await.into_iter().try_for_each(|deleted| deleted.map(drop))?;
        }
        if let Some(last) = gone.last() {
            let mut next = self.head.clone();
            next.deleted = *last;
            self.replace(next).await?;
        }
        Ok(self.head.first() == most)
    }
}
