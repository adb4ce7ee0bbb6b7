//! When this member last heard from each other member and from a leader.
//! It tells which members count as down, and why this one was elected.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use stormglass_protocol::wire::{GroupMessage, Said};
use stormglass_world::{Clock, Instant, NodeId, World};

use super::local::Local;

/// A member that is silent for this long counts as down.
const DOWN_AFTER: Duration = Duration::from_secs(3);

/// A member that has heard from no leader for this long looks for the others by itself.
const LOST_AFTER: Duration = Duration::from_secs(1);

pub(super) struct Contacts {
    pub(super) started: Instant,
    /// When each node was last heard from, and the disk of its last request, which responses are addressed to.
    heard: BTreeMap<NodeId, (Instant, u64)>,
    /// The last leader heard from, and when.
    leader: Option<(NodeId, Instant)>,
    /// Whether a leader has asked this node to take over.
    is_transfer_target: bool,
    /// While this node leads: when and why it was elected.
    pub(super) election: Option<String>,
}

impl Contacts {
    pub(super) fn new(started: Instant) -> Self {
        Self { started, heard: BTreeMap::new(), leader: None, is_transfer_target: false, election: None }
    }

    pub(super) fn hear(&mut self, from: NodeId, message: &GroupMessage, now: Instant) {
        let disk = self.disk_of(from).filter(|_| message.is_answer()).unwrap_or(message.from_disk);
        self.heard.insert(from, (now, disk));
        match &message.said {
            Some(Said::Append(_) | Said::Heartbeat(_) | Said::Piece(_)) => self.leader = Some((from, now)),
            Some(Said::Campaign(_)) => self.is_transfer_target = true,
            _ => {}
        }
    }

    pub(super) fn forget_members(&mut self) {
        self.heard.clear();
    }

    /// The disk that a response to `node` is addressed to.
    pub(super) fn disk_of(&self, node: NodeId) -> Option<u64> {
        self.heard.get(&node).map(|(_, disk)| *disk)
    }

    pub(super) fn has_heard(&self, node: NodeId, within: Duration, now: Instant) -> bool {
        self.heard.get(&node).is_some_and(|(at, _)| now.saturating_since(*at) < within)
    }

    /// Whether another node has not been heard from recently.
    pub(super) fn is_silent(&self, local: &Local, node: NodeId) -> bool {
        node != local.node && !self.has_heard(node, DOWN_AFTER, local.now())
    }

    /// The time since a leader was last heard from, or since the start.
    pub(super) fn without_leader(&self, now: Instant) -> Duration {
        now.saturating_since(self.leader.map_or(self.started, |(_, at)| at))
    }

    /// Whether this member neither leads nor has heard from a leader recently.
    pub(super) fn is_lost(&self, local: &Local) -> bool {
        !local.machine.is_leader() && self.without_leader(local.now()) > LOST_AFTER
    }

    /// Notes when and why this node became the leader.
    pub(super) fn note_election(&mut self, local: &Local) {
        if !local.machine.is_leader() {
            self.election = None;
        } else if self.election.is_none() {
            let why = match self.leader {
                _ if std::mem::take(&mut self.is_transfer_target) => "leadership was transferred to it".to_string(),
                // One arrived during the election.
                Some((leader, _)) if self.without_leader(local.now()) < LOST_AFTER / 2 => {
                    format!("the heartbeats of {leader} were late")
                }
                Some((leader, _)) => {
                    let silence = Duration::from_millis(self.without_leader(local.now()).as_millis() as u64);
                    format!("{leader} had been silent for {}", humantime::format_duration(silence))
                }
                None => "there was no known leader".to_string(),
            };
            let wall = SystemTime::UNIX_EPOCH + Duration::from_micros(local.world.clock().wall().micros);
            let at = humantime::format_rfc3339_seconds(wall);
            self.election =
                Some(format!("{} in term {}, {at}, because {why}", local.node, local.machine.status().term));
        }
    }
}
