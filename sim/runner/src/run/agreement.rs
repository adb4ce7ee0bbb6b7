//! Checks the safety invariants of the metadata Raft group by sampling its members during the run.
//!
//! ```text
//!   every 10 ms   n1: term 4, leads, applied 71, hash a3   n2: term 4, applied 70, hash 9c   n3: term 3, applied 71, hash a3
//!                 one leader per term                      one state hash per applied index
//!                                                          the same voters at the same fully committed log index
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::world::NodeId;
use parking_lot::Mutex;

use super::nodes::{Cluster, LOOK_MICROS};
use crate::world::Simulator;

/// Observations of the group.
#[derive(Debug, Clone, Default)]
pub(super) struct Agreement {
    /// The number of comparisons made.
    pub(super) compared: u64,
    /// Invariant violations, each with its time.
    pub(super) broken: Vec<(u64, String)>,
    /// The leader seen in each term.
    leaders: BTreeMap<u64, NodeId>,
    /// The voters at each fully committed log index, and the first node that reported them.
    voters: BTreeMap<u64, (Vec<NodeId>, NodeId)>,
    /// The state hash at each applied index, and the first node that reported it.
    hashes: BTreeMap<u64, (u64, NodeId)>,
}

/// Samples the group until the run ends.
#[derive(Clone, Default)]
pub(super) struct Watch(Arc<Mutex<Agreement>>);

impl Watch {
    pub(super) fn take(&self) -> Agreement {
        std::mem::take(&mut *self.0.lock())
    }
}

/// Starts sampling.
pub(super) fn watch(simulator: &Simulator, cluster: &Cluster) -> Watch {
    let watch = Watch::default();
    let zero = simulator.now_micros();
    let (own, world, nodes) = (watch.clone(), simulator.clone(), cluster.clone());
    drop(simulator.spawn(async move {
        loop {
            {
                let mut seen = own.0.lock();
                nodes.nodes().for_each(|node| seen.look(node, &nodes, world.now_micros() - zero));
            }
            world.sleep_micros(LOOK_MICROS).await;
        }
    }));
    watch
}

impl Agreement {
    fn look(&mut self, node: NodeId, cluster: &Cluster, at_micros: u64) {
        let Some(view) = cluster.member(node).serving().map(|node| node.group().view()) else {
            return;
        };
        let status = &view.status;
        if status.role == "leader" {
            let leader = *self.leaders.entry(status.term).or_insert(node);
            self.compared += 1;
            if leader != node {
                let term = status.term;
                self.broken.push((at_micros, format!("{leader} and {node} were both metadata leader in term {term}")));
            }
        }
        if status.last == status.committed && !status.voters.is_empty() {
            let known = self.voters.entry(status.last).or_insert_with(|| (status.voters.clone(), node));
            if known.0 != status.voters {
                let (first, last) = (known.1, status.last);
                self.broken.push((at_micros, format!("{first} and {node} have different voters at log index {last}")));
            }
        }
        if status.applied > 0 {
            let (hash, first) = *self.hashes.entry(status.applied).or_insert((view.hash, node));
            self.compared += u64::from(first != node);
            if hash != view.hash {
                let applied = status.applied;
                let sentence = format!("{first} and {node} have different metadata at log index {applied}");
                self.broken.push((at_micros, sentence));
            }
        }
    }
}
