//! The highest mark that this node has seen of each recent run of the other nodes.
//! A run keeps its mark when a later run appears, because the node may not have asked for it yet.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use stormglass_protocol::wire::Mark;
use stormglass_world::NodeId;

/// Runs remembered per node.
const RUNS_MAX: usize = 4;

/// Stored as `system/0/marks`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Marks {
    /// The oldest run first.
    nodes: BTreeMap<NodeId, Vec<Mark>>,
    /// The nodes with a mark that a crash would erase.
    #[serde(skip)]
    unsaved: BTreeSet<NodeId>,
}

impl Marks {
    /// Returns whether the mark is new.
    pub(super) fn note(&mut self, node: NodeId, mark: Mark) -> bool {
        let marks = self.nodes.entry(node).or_default();
        match marks.iter_mut().rfind(|known| known.run == mark.run) {
            Some(known) if known.sequence >= mark.sequence => return false,
            Some(known) => *known = mark,
            None => marks.push(mark),
        }
        if marks.len() > RUNS_MAX {
            marks.remove(0);
        }
        self.unsaved.insert(node);
        true
    }

    pub fn of(&self, node: NodeId) -> Vec<Mark> {
        self.nodes.get(&node).cloned().unwrap_or_default()
    }

    /// The nodes whose marks have risen since they were last stored.
    pub fn unsaved(&self) -> &BTreeSet<NodeId> {
        &self.unsaved
    }

    /// Notes that `stored`, an earlier copy of these marks, is on the disk.
    pub fn note_saved(&mut self, stored: &Self) {
        self.unsaved.retain(|node| self.nodes.get(node) != stored.nodes.get(node));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_only_rise_and_outlast_a_few_restarts() {
        let node = NodeId(3);
        let mut marks = Marks::default();
        assert!(marks.note(node, Mark { run: 1, sequence: 9 }));
        assert!(!marks.note(node, Mark { run: 1, sequence: 8 }), "a late frame changes nothing");

        for run in 2..=4 {
            marks.note(node, Mark { run, sequence: 1 });
        }
        assert_eq!(marks.of(node)[0], Mark { run: 1, sequence: 9 });
        marks.note(node, Mark { run: 5, sequence: 1 });
        assert_eq!(marks.of(node).iter().map(|mark| mark.run).collect::<Vec<_>>(), [2, 3, 4, 5]);
    }

    #[test]
    fn a_mark_that_rises_during_a_store_stays_unsaved() {
        let mut marks = Marks::default();
        marks.note(NodeId(2), Mark { run: 1, sequence: 9 });
        marks.note(NodeId(3), Mark { run: 7, sequence: 4 });
        let stored = marks.clone();
        marks.note(NodeId(3), Mark { run: 7, sequence: 5 });
        marks.note_saved(&stored);
        assert_eq!(*marks.unsaved(), BTreeSet::from([NodeId(3)]));
    }
}
