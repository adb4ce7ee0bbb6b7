//! Last-write-wins replication: the row with the greatest timestamp survives on every replica.
//!
//! `stamping.rs` chooses a write's timestamp. The write keeps it when it is retried in a newer epoch, so storing it twice is harmless.

pub(super) mod bound_questions;
pub(super) mod stamping;

use std::time::Duration;

use super::modes::{Read, Replication, Write, get_reply};
use crate::api::{GetReply, WriteReply};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::{Coordinator, Late, NotStamped, StampedWrite, Tried};
use crate::metadata::WriteOrder;
use crate::outcome::Level;
use crate::versioning::{ReadRow, Stamp};

pub(super) struct LastWriteWins;

impl Replication for LastWriteWins {
    async fn read(context: &NodeContext, target: &Target, read: Read) -> Outcome<GetReply> {
        let key = read.key.clone();
        context.across_epochs(target, read).await.map(|row| match get_reply(row, &target.keyspace, &key) {
            reply if target.coordinator.has_expired(&key, reply.expires) => {
                GetReply { value: None, expires: None, ..reply }
            }
            reply => reply,
        })
    }

    async fn write(context: &NodeContext, target: &Target, write: Write) -> Outcome<WriteReply> {
        let warnings = match target.rules(context).validate(write.value.as_ref()) {
            Ok(warnings) => warnings,
            Err(failure) => return Outcome::of(Err(failure)),
        };
        let written = context.across_epochs(target, WriteAttempts { write, order: target.order, stamped: None }).await;
        written.map(|version| WriteReply { version, warnings })
    }
}

impl Operation for Read {
    type Output = Option<ReadRow>;

    async fn attempt(
        &mut self,
        coordinator: &Coordinator,
        level: Level,
        timeout: Duration,
    ) -> (Tried<Self::Output>, Option<Late>) {
        let (tried, late) = coordinator.get(self.key.clone(), level, timeout, self.token).await;
        (tried, late.map(|late| Late::Read(Box::new(late))))
    }
}

/// What the attempts of one write share.
struct WriteAttempts {
    write: Write,
    order: WriteOrder,
    /// Set by the first attempt that gets this far.
    stamped: Option<StampedWrite>,
}

impl Operation for WriteAttempts {
    type Output = Stamp;

    async fn attempt(
        &mut self,
        coordinator: &Coordinator,
        level: Level,
        timeout: Duration,
    ) -> (Tried<Stamp>, Option<Late>) {
        let may_be_stored = self.stamped.is_some();
        let stamped = match &mut self.stamped {
            Some(stamped) => stamped,
            none => match coordinator.begin_write(&self.write, self.order, level, timeout).await {
                Ok(stamped) => {
                    // The row has a copy.
                    self.write.value = None;
                    none.insert(stamped)
                }
                Err(NotStamped(tried)) => return (*tried, None),
            },
        };
        let (tried, late) = coordinator.store_through_burst(stamped).await;
        (tried.unknown_if(may_be_stored), late.map(Late::Write))
    }
}
