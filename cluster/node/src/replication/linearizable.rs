//! Linearizable replication: every read and write is a CASPaxos proposal (`coordinator/caspaxos.rs`).
//!
//! A retry in a newer epoch remembers the earlier proposals, because another proposer may have completed one of them.

use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;

use super::{Read, Replication, Write};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::{Agreement, Coordinator, Late, Tried};
use crate::outcome::{Failure, FailureKind, Level};
use crate::register::{Ended, Wanted};
use crate::versioning::{ReadRow, Stamp};
use crate::world::ClusterWorld;

pub(super) struct Linearizable;

impl Replication for Linearizable {
    async fn read<W: ClusterWorld>(
        context: &NodeContext<W>,
        target: &Target<W>,
        read: Read,
    ) -> Outcome<Option<ReadRow>, W> {
        propose(context, target, read.key, Wanted::Read).await.map(|ended| match ended {
            Ended::Holds(row) | Ended::Differs(row) => row,
            Ended::Made(_) => None,
        })
    }

    async fn write<W: ClusterWorld>(context: &NodeContext<W>, target: &Target<W>, write: Write) -> Outcome<Stamp, W> {
        propose(context, target, write.key, Wanted::Change(write.value, None)).await.and_then(|ended| match ended {
            Ended::Made(version) => Ok(version),
            Ended::Holds(_) | Ended::Differs(_) => {
                Err(Failure::unknown(FailureKind::Other, "an unconditional write reported a failed condition"))
            }
        })
    }
}

/// Runs CASPaxos for one request.
pub(crate) async fn propose<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    key: Bytes,
    wanted: Wanted,
) -> Outcome<Ended, W> {
    let agreement = Agreement::new(key, wanted, target.level, (context.world.clock().now(), target.timeout));
    context.across_epochs(target, agreement).await
}

impl<W: ClusterWorld> Operation<W> for Agreement {
    type Output = Ended;

    async fn attempt(&mut self, coordinator: &Coordinator<W>, _: Level, _: Duration) -> (Tried<Ended>, Option<Late>) {
        let (tried, late) = coordinator.agree(self).await;
        (tried, late.map(Late::Write))
    }
}
