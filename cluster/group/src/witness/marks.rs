//! The highest mark that this node has seen of each recent run of the other nodes.
//! A run keeps its mark when a later run appears, because the node may not have asked for it yet.

use std::collections::BTreeMap;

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
    #[serde(skip)]
    is_unsaved: bool,
}

impl Marks {
    pub fn note(&mut self, node: NodeId, mark: Mark) {
        let marks = self.nodes.entry(node).or_default();
        match marks.iter_mut().rfind(|known| known.run == mark.run) {
            Some(known) if known.sequence >= mark.sequence => return,
            Some(known) => *known = mark,
            None => marks.push(mark),
        }
        if marks.len() > RUNS_MAX {
            marks.remove(0);
        }
        self.is_unsaved = true;
    }

    pub fn of(&self, node: NodeId) -> Vec<Mark> {
        self.nodes.get(&node).cloned().unwrap_or_default()
    }

    /// All marks, if any has risen since the last call.
    pub fn take_unsaved(&mut self) -> Option<Self> {
        std::mem::take(&mut self.is_unsaved).then(|| self.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_only_rise_and_outlast_a_few_restarts() {
        let node = NodeId(3);
        let mut marks = Marks::default();
        marks.note(node, Mark { run: 1, sequence: 9 });
        assert!(marks.take_unsaved().is_some());
        marks.note(node, Mark { run: 1, sequence: 8 });
        assert!(marks.take_unsaved().is_none(), "a late frame changes nothing");

        (2..=4).for_each(|run| marks.note(node, Mark { run, sequence: 1 }));
        assert_eq!(marks.of(node)[0], Mark { run: 1, sequence: 9 });
        marks.note(node, Mark { run: 5, sequence: 1 });
        assert_eq!(marks.of(node).iter().map(|mark| mark.run).collect::<Vec<_>>(), [2, 3, 4, 5]);
    }
}
