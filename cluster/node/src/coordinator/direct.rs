//! The direct path: a node that is a key's only replica serves it in the request's own task.
//!
//! It needs no exchange and no quorum, and a cached read needs no timer. Any reply but a plain success goes to the general path, which
//! knows what to make of it.

use std::collections::BTreeMap;
use std::pin::{Pin, pin};

use bytes::Bytes;
use stormglass_world::{Instant, World};

use super::allowance::Allowance;
use super::{Answer, ConsistencyReport, Coordinator, Level, Said, StampedWrite, Tried};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::outcome::Reported;
use crate::replica::{Origin, serve_replica, serve_write};
use crate::versioning::{ReadRow, Stamp};
use crate::wire::ReplicaPut;

/// How far the direct path has taken a request.
pub(super) enum Direct<T> {
    Done(Tried<T>),
    /// The own replica has this reply, or none by the deadline. It must not be asked again.
    Asked(Option<ReplicaReply>),
    NotAsked,
}

impl Coordinator {
    pub(super) async fn get_directly(
        &self,
        key: &Bytes,
        level: Level,
        started: Instant,
        allowance: &Allowance<'_>,
    ) -> Direct<Option<ReadRow>> {
        if !self.is_sole_replica(key, level) {
            return Direct::NotAsked;
        }
        let reply = self.serve_until(allowance.request.clone(), allowance.deadline, allowance.bytes).await;
        let found = reply
            .as_ref()
            .filter(|reply| allowance.suffices(reply) && reply.refused.is_none())
            .map(|reply| reply.row.clone());
        match found.map(|row| row.map(ReadRow::decode).transpose()) {
            Some(Ok(row)) if self.world.clock().read_again() <= allowance.deadline => {
                row.iter().for_each(|row| self.replica.check_returned(key, row, level));
                let said = Said::Holds(row.as_ref().map(|row| row.row.stamp));
                Direct::Done(self.answered_alone(row, said, level, started))
            }
            _ => Direct::Asked(reply),
        }
    }

    pub(super) async fn store_directly(&self, write: &StampedWrite) -> Direct<Stamp> {
        // A write without a sync runs on its caller's thread, which a hung disk would keep from noticing the deadline.
        if !self.replica.syncs_every_write() || !self.is_sole_replica(&write.key, write.level) {
            return Direct::NotAsked;
        }
        let put = ReplicaPut { key: write.key.clone(), row: write.row.clone(), origin: Origin::New.to_wire() };
        match self
            .until(pin!(serve_write(&self.replica, ReplicaRequest::Put(put))), write.started + write.timeout)
            .await
        {
            Some(reply) if reply.refused.is_none() && reply.version == Some(write.stamp.into()) => {
                self.replica.check_written(&write.key, || ReadRow::decode(write.row.clone()).ok(), write.level);
                Direct::Done(self.answered_alone(write.stamp, Said::Applied, write.level, write.started))
            }
            reply => Direct::Asked(reply),
        }
    }

    /// Whether the own replica alone is a quorum for a valid request, in every respect.
    pub(super) fn is_sole_replica(&self, key: &[u8], level: Level) -> bool {
        let placement = &self.placement;
        if placement.replication() > 1 || placement.is_moving() || !placement.new_disks().is_empty() {
            return false;
        }
        let partition = placement.partition_of(key);
        placement.replicas(partition) == [self.node]
            && !placement.has_backlog(partition)
            && self.replicas(key, level).is_ok()
            && self.replica.epochs().lineage().divergence().is_none()
    }

    pub(super) async fn serve_until(
        &self,
        request: ReplicaRequest,
        deadline: Instant,
        reply_bytes_max: usize,
    ) -> Option<ReplicaReply> {
        self.until(pin!(serve_replica(&self.replica, request, reply_bytes_max)), deadline).await
    }

    /// `select!` would copy a future that is not pinned.
    async fn until(
        &self,
        serving: Pin<&mut impl Future<Output = ReplicaReply>>,
        deadline: Instant,
    ) -> Option<ReplicaReply> {
        tokio::select! {
            biased;
            reply = serving => Some(reply),
            () = self.timer(deadline) => None,
        }
    }

    fn answered_alone<T>(&self, result: T, said: Said, level: Level, started: Instant) -> Tried<T> {
        let took_micros = self.micros_since(started);
        let mut answers = BTreeMap::new();
        answers.insert(self.node, Answer { said, after_micros: Some(took_micros), repaired: false });
        let report = ConsistencyReport { level, required: 1, coordinator: self.node, answers, took_micros };
        Tried { completed: Reported::new(Ok(result), Some(report)), newer_epoch: None }
    }
}
