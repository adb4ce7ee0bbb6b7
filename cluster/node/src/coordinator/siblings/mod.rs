//! Replication with siblings: one replica derives the new row from the client's causal context, and the coordinator replicates that row.
//!
//! The first step must happen at most once; see `derivation.rs`. Replicas merge rows, so reads need no protocol of their own.

pub(super) mod derivation;

use std::time::Duration;

use stormglass_world::{Clock, World};

use super::modes::{Read, Replication, Write, get_reply};
use crate::api::{GetReply, WriteReply};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::{Coordinator, Late, NotBegun, StampedWrite, Tried};
use crate::outcome::Level;
use crate::versioning::Stamp;
use crate::world::NodeId;

pub(super) struct Siblings;

impl Replication for Siblings {
    async fn read(context: &NodeContext, target: &Target, read: Read) -> Outcome<GetReply> {
        let key = read.key.clone();
        context.across_epochs(target, read).await.map(|row| get_reply(row, &target.keyspace, &key))
    }

    async fn write(context: &NodeContext, target: &Target, write: Write) -> Outcome<WriteReply> {
        let (clock, mut target) = (context.world.clock(), target.clone());
        let started = clock.now();
        let prepared = async {
            let warnings = target.rules(context).validate(write.value.as_ref())?;
            Ok((warnings, target.coordinator.time_of_update(&write.key, target.level, started + target.timeout).await?))
        };
        match prepared.await {
            Ok((warnings, time)) => {
                target.spend(clock.now().saturating_since(started));
                let write = SiblingWrite { write, time, pinned: None, derived: None };
                context.across_epochs(&target, write).await.map(|version| WriteReply { version, warnings })
            }
            Err(failure) => Outcome::of(Err(failure)),
        }
    }
}

struct SiblingWrite {
    write: Write,
    time: u64,
    /// A replica that may have applied the update in an earlier attempt.
    pinned: Option<NodeId>,
    /// The row that one replica has derived and stored.
    derived: Option<StampedWrite>,
}

impl Operation for SiblingWrite {
    type Output = Stamp;

    async fn attempt(
        &mut self,
        coordinator: &Coordinator,
        level: Level,
        timeout: Duration,
    ) -> (Tried<Stamp>, Option<Late>) {
        let derived = match &mut self.derived {
            Some(derived) => derived,
            none => {
                let Write { key, value, causal_context, .. } = &self.write;
                let known = (causal_context.clone(), self.time, self.pinned);
                match coordinator.begin_update(key.clone(), value.clone(), known, level, timeout).await {
                    Ok(derived) => none.insert(derived),
                    Err(NotBegun { failure, newer_epoch, pinned }) => {
                        self.pinned = self.pinned.or(pinned);
                        return (
                            Tried { newer_epoch, ..Tried::refused(failure) }.unknown_if(self.pinned.is_some()),
                            None,
                        );
                    }
                }
            }
        };
        let (tried, late) = coordinator.store_through_burst(derived).await;
        (tried.unknown_if(true), late.map(Late::Write))
    }
}
