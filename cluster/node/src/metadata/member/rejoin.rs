//! How a member moves to the cluster that was recovered from its own: only by an operator's command at that member.
//!
//! ```text
//!   n3, cluster 87 ── 87 follows 51 ──▶ n4, restored from a backup of 51    joins: the restore was the command
//!                                   ──▶ n5, a member of 51                  stays, until `stormglass cluster rejoin 87`
//! ```
//!
//! A member cannot tell a recovery from a restore drill that has reached it by mistake: both follow its cluster and know its disk.

use std::collections::BTreeMap;
use std::time::Duration;

use engine::world::{Clock, Instant};
use tokio::sync::oneshot;

use super::{Participant, Stopped};
use crate::metadata::command::Response;
use crate::metadata::comparison::Comparison;
use crate::outcome::ErrorCode;
use crate::raft::{Machine, Outputs, Stored};
use crate::wire::GroupMessage;
use crate::world::{ClusterWorld, NodeId};

/// A successor that has been silent for this long is forgotten.
const SILENCE: Duration = Duration::from_secs(5);

/// The clusters that were recovered from this node's cluster and count it as a member.
#[derive(Debug, Default)]
pub(super) struct Successors {
    /// By cluster id: the node that last made contact, and when.
    heard: BTreeMap<u64, (NodeId, Instant)>,
    /// A pending request to join one.
    pub(super) asked: Option<(u64, oneshot::Sender<Response>)>,
    /// Whether the new cluster id is still to be stored. It is written with the first snapshot, so it never meets the old log.
    pub(super) is_joining: bool,
}

impl Successors {
    /// Returns whether this successor is new.
    fn hear(&mut self, cluster: u64, from: NodeId, now: Instant) -> bool {
        self.heard.retain(|_, (_, at)| now.saturating_since(*at) < SILENCE);
        self.heard.insert(cluster, (from, now)).is_none()
    }

    fn present(&self, now: Instant) -> impl Iterator<Item = (u64, NodeId)> {
        let present = self.heard.iter().filter(move |(_, (_, at))| now.saturating_since(*at) < SILENCE);
        present.map(|(cluster, (node, _))| (*cluster, *node))
    }

    /// Why a recovery on this node would split the cluster.
    pub(super) fn forbids_recovery(&self, now: Instant) -> Option<String> {
        self.present(now).next().map(|(cluster, node)| advice(cluster, node))
    }
}

fn advice(cluster: u64, node: NodeId) -> String {
    format!(
        "{node} has recovered this cluster as {cluster:016x}. To join it, run `stormglass cluster rejoin {cluster:016x}` on \
         this node; if it is a restore drill, stop it"
    )
}

impl<W: ClusterWorld> Participant<W> {
    /// Handles a message from a cluster that follows this node's.
    pub(super) fn hear_successor(&mut self, from: NodeId, message: &GroupMessage) {
        if self.restored.is_none() {
            if self.successors.hear(message.cluster, from, self.world.clock().now()) {
                tracing::warn!("{}", advice(message.cluster, from));
            }
        } else if message.to_disk == self.identity.disk {
            // It addresses the disk id that the restore chose, so it has met this node since.
            (self.identity.cluster, self.is_new) = (message.cluster, true);
        }
    }

    /// Handles a pending request to join a successor.
    pub(super) async fn rejoin(&mut self) -> Result<(), Stopped> {
        let Some((cluster, reply)) = self.successors.asked.take() else { return Ok(()) };
        if cluster == 0 || cluster != self.identity.cluster {
            if !self.successors.present(self.world.clock().now()).any(|(present, _)| present == cluster) {
                let reason = format!(
                    "{} has not heard from a cluster {cluster:016x} that was recovered from its own; check the id, and \
                     the address of {0} in that cluster's `stormglass cluster status`",
                    self.node
                );
                let _ = reply.send(Response::not_started(ErrorCode::InvalidState, reason));
                return Ok(());
            }
            while self.writing.is_some() {
                self.written().await?;
            }
            // The old log may be of a later term than the new one, and must win no election there.
            let stored = Stored { hard_state: self.machine.stored().0, ..Stored::default() };
            self.machine = Machine::new(self.node, self.settings, stored);
            (self.identity.cluster, self.is_new, self.outputs) = (cluster, false, Outputs::default());
            self.successors = Successors { is_joining: true, ..Successors::default() };
            self.reads.clear();
            self.comparison = Comparison::default();
        }
        self.awaiting_view.push(reply);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_successor_forbids_a_second_recovery_only_while_it_runs() {
        let (mut successors, start) = (Successors::default(), Instant::from_micros(1));
        assert!(successors.hear(0x87, NodeId(3), start) && !successors.hear(0x87, NodeId(3), start));
        assert!(successors.forbids_recovery(start).unwrap().contains("cluster rejoin 0000000000000087"));
        assert_eq!(successors.forbids_recovery(start + SILENCE), None);
    }
}
