//! The replication protocols for single keys, selected by a keyspace's conflict mode.
//!
//! | mode | read | write |
//! |---|---|---|
//! | last-write-wins | quorum read with write-back | one timestamped row to all replicas |
//! | siblings | the same | one replica derives the row, then the same |
//! | linearizable | CASPaxos | CASPaxos |
//!
//! `transactions` and `feed` are built on linearizable keys.
//!
//! Each protocol is made of the coordinator's steps, and is retried across epochs by `context/epochs.rs`.

use std::time::Duration;

use bytes::Bytes;

use super::caspaxos::{Linearizable, execute, unexpected};
use super::lww::LastWriteWins;
use super::siblings::Siblings;
use crate::api::{GetReply, RegisterCommand, RegisterOperation, RegisterReply, WriteOptions, WriteReply};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::{Coordinator, Late, Listed, Listing, RegisterRead, Registers, Tried};
use crate::metadata::Conflict;
use crate::outcome::Level;
use crate::register::Upkeep;
use crate::versioning::{ReadRow, Stamp, context_of_key};
use crate::wire::SiblingValues;

/// A client's read of one key.
pub(crate) struct Read {
    pub(crate) key: Bytes,
    /// The session token: the newest version of the key that the client has seen.
    pub(crate) token: Option<Stamp>,
}

/// A client's write of one key.
pub(crate) struct Write {
    pub(crate) key: Bytes,
    /// `None` deletes.
    pub(crate) value: Option<Bytes>,
    pub(crate) token: Option<Stamp>,
    /// The causal context, in keyspaces that keep siblings.
    pub(crate) causal_context: Bytes,
    /// A TTL is a time by now.
    pub(crate) options: WriteOptions,
}

/// A way to keep the replicas of a key consistent.
pub(super) trait Replication {
    async fn read(context: &NodeContext, target: &Target, read: Read) -> Outcome<GetReply>;

    async fn write(context: &NodeContext, target: &Target, write: Write) -> Outcome<WriteReply>;
}

/// Reads a key. The less common protocols are boxed to keep the future of every other request small.
pub(crate) async fn read(context: &NodeContext, target: &Target, read: Read) -> Outcome<GetReply> {
    match target.conflict {
        Conflict::Lww => LastWriteWins::read(context, target, read).await,
        Conflict::Siblings => Box::pin(Siblings::read(context, target, read)).await,
        Conflict::Linearizable => Box::pin(Linearizable::read(context, target, read)).await,
    }
}

/// Validates and writes a value, or deletes a key.
pub(crate) async fn write(context: &NodeContext, target: &Target, write: Write) -> Outcome<WriteReply> {
    match target.conflict {
        Conflict::Lww => LastWriteWins::write(context, target, write).await,
        Conflict::Siblings => Box::pin(Siblings::write(context, target, write)).await,
        Conflict::Linearizable => Box::pin(Linearizable::write(context, target, write)).await,
    }
}

/// The reply for a row of a keyspace that is not linearizable, and so has no migrations.
pub(super) fn get_reply(row: Option<ReadRow>, keyspace: &str, key: &[u8]) -> GetReply {
    let Some(row) = row else { return GetReply::default() };
    let version = Some(row.version());
    let siblings = (row.siblings).map(|siblings| {
        Box::new(SiblingValues { values: siblings.values(), context: context_of_key(siblings.seen(), keyspace, key) })
    });
    GetReply { value: row.row.value, version, siblings, revision: 0, expires: row.expires }
}

/// Reads one page, in any conflict mode.
pub(crate) async fn scan(context: &NodeContext, target: &Target, listing: &Listing) -> Outcome<Listed> {
    context.across_epochs(target, Scan { context, target, listing }).await
}

struct Scan<'a> {
    context: &'a NodeContext,
    target: &'a Target,
    listing: &'a Listing,
}

impl Operation for Scan<'_> {
    type Output = Listed;

    async fn attempt(
        &mut self,
        coordinator: &Coordinator,
        level: Level,
        timeout: Duration,
    ) -> (Tried<Listed>, Option<Late>) {
        (coordinator.scan(self.listing, (level, timeout), self).await, None)
    }
}

impl Registers for Scan<'_> {
    fn read(&self, key: Bytes, (level, timeout): (Level, Duration)) -> RegisterRead<'_> {
        let mut target = self.target.clone();
        (target.level, target.timeout) = (level, timeout);
        Box::pin(async move {
            let command = match self.listing.rewrites {
                true => RegisterCommand::upkeep(key, Upkeep::Rewrite),
                false => RegisterCommand { is_for_scan: true, ..RegisterCommand::new(key, RegisterOperation::Read) },
            };
            match execute(self.context, &target, command).await.completed.result? {
                RegisterReply::Stored(current) => Ok(current),
                _ => Err(unexpected()),
            }
        })
    }
}
