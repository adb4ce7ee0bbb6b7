//! Batches: many reads or writes in one request, each with its own outcome. A batch is not atomic.
//!
//! ```text
//!   put_batch [a=1, b=2, a=3] ─▶ [Ok, Err(not applied), Ok]        different keys run concurrently, those of one key in order
//! ```

use std::time::Duration;

use bytes::Bytes;
use stormglass_model::cells::Address;
use stormglass_model::limits::{check_key, check_value};
use stormglass_model::outcome::{Error, ErrorCode, Level};
use stormglass_model::versioning::{Expiry, Stamp};
use stormglass_protocol::api::{
    Condition, GetBatch, GetItem, GetItemReply, PutBatch, PutItem, WriteBatch, WriteItem, WriteOptions, WriteReply,
    check_batch,
};
use stormglass_world::any::BoxFuture;
use stormglass_world::{Clock, Instant, World};

use super::reads::wall_time;
use super::{Entry, Requester, malformed};

/// One write of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct BatchPut {
    /// The key.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
    /// The causal context of the siblings to replace; empty for none.
    pub context: Bytes,
    /// Takes precedence over the expiry of the whole batch.
    pub expiry: Option<Expiry>,
    /// Whether the key is deleted instead.
    pub is_delete: bool,
    /// In a linearizable keyspace: the write fails with `condition_failed` unless this holds.
    pub condition: Option<Condition>,
}

impl BatchPut {
    /// Writes a value or a document.
    pub fn new(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self {
            key: key.into(),
            value: value.into(),
            context: Bytes::new(),
            expiry: None,
            is_delete: false,
            condition: None,
        }
    }

    /// Deletes a key.
    pub fn delete(key: impl Into<Bytes>) -> Self {
        Self { is_delete: true, ..Self::new(key, Bytes::new()) }
    }

    /// Makes the write conditional.
    #[must_use]
    pub fn with_condition(self, condition: Option<Condition>) -> Self {
        Self { condition, ..self }
    }

    /// Writes a cell of a wide keyspace.
    pub fn cell(address: &Address, value: impl Into<Bytes>) -> Self {
        Self::new(address.key(), value)
    }

    /// Replaces the siblings covered by `context`.
    #[must_use]
    pub fn with_context(self, context: Bytes) -> Self {
        Self { context, ..self }
    }

    /// Sets when the value expires.
    #[must_use]
    pub fn with_expiry(self, expiry: Option<Expiry>) -> Self {
        Self { expiry, ..self }
    }

    /// The bytes that count towards [`MAX_BATCH_BYTES`](stormglass_model::limits::MAX_BATCH_BYTES).
    pub fn bytes(&self) -> usize {
        self.key.len() + self.value.len() + self.context.len()
    }

    fn check(&self) -> Result<(), Error> {
        Ok(check_key(&self.key).and_then(|()| check_value(&self.value))?)
    }
}

/// An applied write of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// The version written.
    pub version: Stamp,
    /// Schema violations in a document that was written anyway.
    pub warnings: Vec<String>,
}

impl Requester {
    /// Writes or deletes several keys, and returns an outcome for each item, in order. `timeout` covers the whole batch.
    #[inline(never)]
    pub fn put_batch<'a>(
        &'a mut self,
        items: &'a [BatchPut],
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Vec<Result<Written, Error>>, Error>> {
        Box::pin(async move {
            let valid: Vec<&BatchPut> = items.iter().filter(|item| item.check().is_ok()).collect();
            check_batch(items.len(), valid.iter().map(|item| item.bytes()).sum())?;
            let mut sent = self.put_valid(&valid, level, timeout).await.into_iter();
            Ok(items.iter().map(|item| item.check().and_then(|()| sent.next().ok_or_else(malformed)?)).collect())
        })
    }

    async fn put_valid(
        &mut self,
        items: &[&BatchPut],
        level: Option<Level>,
        timeout: Duration,
    ) -> Vec<Result<Written, Error>> {
        let idempotency_key = self.idempotency_key.take();
        let is_plain = idempotency_key.is_none()
            && !self.options.keeps_expiry
            && items.iter().all(|item| !item.is_delete && item.condition.is_none());
        let replies = if is_plain {
            self.execute(self.plain_batch(items, level), timeout).await.result
        } else {
            let batch = WriteBatch { idempotency_key, ..self.write_batch(items, level) };
            self.execute(batch, timeout).await.result.map(|outcomes| outcomes.0)
        };
        let mut results = Vec::new();
        match replies {
            Ok(replies) => {
                for (item, reply) in items.iter().zip(replies) {
                    results.push(reply.map(|WriteReply { version, warnings }| {
                        self.note(&item.key, Some(version));
                        Written { version, warnings }
                    }));
                }
            }
            Err(error) => results.resize(items.len(), Err(error)),
        }
        results
    }

    fn plain_batch(&self, items: &[&BatchPut], level: Option<Level>) -> PutBatch {
        let item = |item: &&BatchPut| PutItem {
            key: item.key.clone(),
            value: item.value.clone(),
            context: item.context.clone(),
            token: self.session.as_ref().and_then(|session| session.token(&item.key)),
            expiry: item.expiry.or(self.options.expiry).map(Into::into),
        };
        let items = items.iter().map(item).collect();
        PutBatch {
            items,
            schema_version: self.options.schema_version,
            keyspace: self.keyspace.clone(),
            level: wire_level(level),
        }
    }

    fn write_batch(&self, items: &[&BatchPut], level: Option<Level>) -> WriteBatch {
        let WriteOptions { schema_version, expiry, keeps_expiry } = self.options;
        let item = |item: &&BatchPut| WriteItem {
            key: item.key.clone(),
            value: (!item.is_delete).then(|| item.value.clone()),
            context: item.context.clone(),
            token: self.token(&item.key),
            expiry: item.expiry.or(expiry).map(Into::into),
            condition: item.condition.as_ref().map(Condition::to_wire),
        };
        let items = items.iter().map(item).collect();
        let keyspace = self.keyspace.clone();
        let level = wire_level(level);
        WriteBatch { keyspace, level, schema_version, keeps_expiry, items, idempotency_key: None }
    }

    /// Reads several keys as [`Requester::read`] does, and returns an outcome for each, in order. The reads are not a snapshot.
    #[inline(never)]
    pub fn read_batch<'a>(
        &'a mut self,
        keys: &'a [Bytes],
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Vec<Result<Entry, Error>>, Error>> {
        Box::pin(async move {
            check_batch(keys.len(), keys.iter().filter(|key| check_key(key).is_ok()).map(Bytes::len).sum())?;
            let time = (self.deadline(timeout), timeout);
            let mut results: Vec<_> =
                keys.iter().map(|key| check_key(key).err().map(|error| Err(error.into()))).collect();
            loop {
                let open: Vec<usize> = (0..keys.len()).filter(|position| results[*position].is_none()).collect();
                if open.is_empty() {
                    return Ok(results.into_iter().flatten().collect());
                }
                let wanted: Vec<Bytes> = open.iter().map(|position| keys[*position].clone()).collect();
                match self.get_some(wanted, level, time).await {
                    Ok(read) => open.into_iter().zip(read).for_each(|(position, read)| results[position] = read),
                    Err(error) => open.into_iter().for_each(|position| results[position] = Some(Err(error.clone()))),
                }
            }
        })
    }

    /// One request. The result for a key is `None` if it did not fit in the reply.
    async fn get_some(
        &mut self,
        keys: Vec<Bytes>,
        level: Option<Level>,
        time: (Instant, Duration),
    ) -> Result<Vec<Option<Result<Entry, Error>>>, Error> {
        let mut batch = GetBatch { items: Vec::new(), keyspace: self.keyspace.clone(), level: wire_level(level) };
        for key in &keys {
            let token = self.session.as_ref().and_then(|session| session.token(key));
            batch.items.push(GetItem { key: key.clone(), token });
        }
        let left = self.time_left(time)?;
        let mut results = Vec::new();
        match self.execute(batch, left).await.result {
            Ok(replies) if replies.len() != keys.len() || replies.iter().all(Option::is_none) => {
                return Err(malformed());
            }
            Ok(replies) => {
                for (key, reply) in keys.iter().zip(replies) {
                    results.push(reply.map(|reply| {
                        let GetItemReply { values, version, context, expires } = reply?;
                        self.note(key, version);
                        Ok(Entry { values, version, context, expires: wall_time(expires) })
                    }));
                }
            }
            Err(error) => return Err(error),
        }
        Ok(results)
    }

    fn deadline(&self, timeout: Duration) -> Instant {
        self.world.clock().now() + timeout
    }

    /// As on the node, no item starts in the last tenth of the timeout.
    fn time_left(&self, (deadline, timeout): (Instant, Duration)) -> Result<Duration, Error> {
        Some(deadline.saturating_since(self.world.clock().now()))
            .filter(|left| *left > timeout / 10)
            .ok_or_else(|| Error::not_applied(ErrorCode::Timeout, "the batch timed out before this item started"))
    }
}

fn wire_level(level: Option<Level>) -> u32 {
    level.map_or(Level::OF_KEYSPACE, Level::to_wire)
}
