//! The transfer of one replica set to one receiver.
//!
//! ```text
//!   n1  read to its end        every source that responds is read
//!   n2  keyspace 4, key "k"    N - majority + 1 sources are the minimum: together they have every majority write
//!   n3  stalled                beyond the minimum, a stalled source is left pending
//! ```

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_metadata::replica_set::{Configuration, Disk};
use stormglass_world::NodeId;

/// Consecutive refusals after which a source counts as stalled.
const REFUSALS_MAX: u32 = 3;

/// The position to resume from. The keyspaces of a set are read in id order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor {
    pub keyspace: u32,
    pub key: Vec<u8>,
}

/// Why a page was not copied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Setback {
    /// The source did not answer in time.
    Silent,
    /// The source refused.
    Refused(String),
    /// The receiver could not store it.
    Local(String),
}

/// Whether the receiver may serve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Readiness {
    Ready,
    Copying,
    /// These sources are needed, and stalled.
    Waiting(BTreeSet<NodeId>),
    /// The disks of these nodes are needed, and lost.
    Lost(BTreeSet<NodeId>),
}

/// The transfer state of one replica set.
#[derive(Debug)]
pub(super) struct SetTransfer {
    pub(super) configuration: Configuration,
    /// Whether the receiver reads its pending sources, rather than the serving members.
    pub(super) is_catch_up: bool,
    /// `None` for a source that was read to its end.
    pub(super) cursors: BTreeMap<NodeId, Option<Cursor>>,
    pub(super) failures: BTreeMap<NodeId, u32>,
}

impl SetTransfer {
    /// Reads the serving members. `disk_of` returns a node's current disk.
    pub(super) fn fill(configuration: Configuration, receiver: NodeId, disk_of: impl Fn(NodeId) -> Disk) -> Self {
        let intact = configuration.serving().iter().filter(|disk| disk_of(disk.node) == **disk);
        let cursors = intact.map(|disk| (disk.node, (disk.node != receiver).then(Cursor::default))).collect();
        Self { configuration, is_catch_up: false, cursors, failures: BTreeMap::new() }
    }

    /// Reads the receiver's pending sources, if it has any.
    pub(super) fn catch_up(configuration: Configuration, receiver: NodeId) -> Option<Self> {
        let sources = &configuration.backlogs().get(&receiver)?.sources;
        let cursors = sources.iter().map(|source| (*source, Some(Cursor::default()))).collect();
        Some(Self { configuration, is_catch_up: true, cursors, failures: BTreeMap::new() })
    }

    pub(super) fn advance(&mut self, source: NodeId, cursor: Option<Cursor>) {
        self.cursors.insert(source, cursor);
        self.failures.remove(&source);
    }

    pub(super) fn fail(&mut self, source: NodeId, setback: &Setback) {
        let failures = self.failures.entry(source).or_default();
        *failures = match setback {
            Setback::Silent => REFUSALS_MAX,
            Setback::Refused(_) => REFUSALS_MAX.min(*failures + 1),
            Setback::Local(_) => 0,
        };
    }

    pub(super) fn has_read(&self, source: NodeId) -> bool {
        self.cursors.get(&source).is_some_and(Option::is_none)
    }

    /// Whether a source has rows left and is making progress.
    pub(super) fn is_copying(&self, source: NodeId) -> bool {
        self.cursors.get(&source).is_some_and(Option::is_some) && self.failures.get(&source) != Some(&REFUSALS_MAX)
    }

    /// Serving members that were not read to their ends.
    pub(super) fn unread(&self) -> impl Iterator<Item = NodeId> {
        self.configuration.serving().iter().map(|disk| disk.node).filter(|node| !self.has_read(*node))
    }

    /// `abandoned` are the nodes whose loss an operator has accepted. For the receiver itself that covers every lost disk of the set.
    pub(super) fn readiness(&self, receiver: NodeId, abandoned: &BTreeSet<NodeId>) -> Readiness {
        if self.cursors.keys().any(|source| self.is_copying(*source)) {
            return Readiness::Copying;
        }
        if self.configuration.is_received(|disk| self.has_read(disk.node)) {
            return Readiness::Ready;
        }
        let (stalled, lost): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
            self.unread().filter(|node| !abandoned.contains(node)).partition(|node| self.cursors.contains_key(node));
        let is_possible =
            self.configuration.is_received(|disk| self.has_read(disk.node) || stalled.contains(&disk.node));
        match () {
            () if !is_possible && !lost.is_empty() && !abandoned.contains(&receiver) => Readiness::Lost(lost),
            () if stalled.is_empty() => Readiness::Ready,
            () => Readiness::Waiting(stalled),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(numbers: &[u16]) -> BTreeSet<NodeId> {
        numbers.iter().copied().map(NodeId).collect()
    }

    /// The readiness of n1 in a set of `size` whose `wiped` members have new disks.
    fn readiness(size: u16, wiped: &[u16], read: &[u16], silent: &[u16], abandoned: &[u16]) -> Readiness {
        let disk_of = |node: NodeId| Disk { node, number: u64::from(wiped.contains(&node.0)) };
        let serving = (1..=size).map(|node| Disk { node: NodeId(node), number: 0 }).collect();
        let set = Configuration::between(2, serving, (1..=size).map(NodeId).map(disk_of).collect()).unwrap();
        let mut transfer = SetTransfer::fill(set, NodeId(1), disk_of);
        nodes(read).into_iter().for_each(|source| transfer.advance(source, None));
        nodes(silent).into_iter().for_each(|source| transfer.fail(source, &Setback::Silent));
        transfer.readiness(NodeId(1), &nodes(abandoned))
    }

    #[test]
    fn every_source_that_answers_is_read_and_a_minimum_is_waited_for() {
        assert_eq!(readiness(5, &[1], &[2, 3, 4], &[], &[]), Readiness::Copying);
        assert_eq!(readiness(5, &[1], &[2, 3, 4], &[5], &[]), Readiness::Ready);
        assert_eq!(readiness(5, &[1], &[2, 3], &[4, 5], &[]), Readiness::Waiting(nodes(&[4, 5])));
    }

    #[test]
    fn an_accepted_loss_skips_nothing_that_survives() {
        assert_eq!(readiness(1, &[1], &[], &[], &[]), Readiness::Lost(nodes(&[1])));
        assert_eq!(readiness(1, &[1], &[], &[], &[1]), Readiness::Ready);
        assert_eq!(readiness(3, &[1], &[2], &[3], &[1]), Readiness::Waiting(nodes(&[3])));
        assert_eq!(readiness(3, &[1], &[2], &[3], &[1, 3]), Readiness::Ready);
        assert_eq!(readiness(3, &[1, 2], &[3], &[], &[]), Readiness::Lost(nodes(&[1, 2])));
        assert_eq!(readiness(3, &[1, 2], &[], &[], &[1]), Readiness::Copying);
        assert_eq!(readiness(3, &[1, 2], &[3], &[], &[1]), Readiness::Ready);
    }
}
