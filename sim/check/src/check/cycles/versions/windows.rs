//! Estimates of when each node happened, from which the search takes its guesses.
//!
//! ```text
//!   ├── w x 1 ──┤     ├── w x 2 ──┤        guess: 1 precedes 2; the wider the gap, the higher the confidence
//! ```
//!
//! A bad estimate costs steps. It cannot cause a wrong verdict.

use super::polygraph::{Guess, Polygraph, Precedes};

/// Later than every event, and small enough that no difference overflows.
const NEVER: i32 = i32::MAX / 2;

/// The earliest and the latest estimate, by node.
pub(super) struct Windows {
    earliest: Vec<i32>,
    latest: Vec<i32>,
}

impl Windows {
    /// From invocation to completion.
    pub(super) fn by_time(graph: &Polygraph<'_>, sorted: &[u32]) -> Self {
        let mut windows = Self { earliest: vec![0; sorted.len()], latest: vec![NEVER; sorted.len()] };
        let mut times: Vec<u64> = graph.ledger.committed().filter_map(|(_, one)| one.completed).collect();
        times.sort_unstable();
        let rank = |time: u64| times.partition_point(|other| *other < time).min(NEVER as usize) as i32;
        for (number, transaction) in graph.ledger.committed() {
            // In a history without invocations every transaction begins at 0.
            let invoked = transaction.completed.filter(|_| transaction.invoked == 0).unwrap_or(transaction.invoked);
            windows.earliest[number as usize] = rank(invoked);
            windows.latest[number as usize] = transaction.completed.map_or(NEVER, rank);
        }
        windows.narrowed(graph, sorted, 0)
    }

    /// From the longest paths to and from each node, for histories whose event order says little.
    pub(super) fn by_depth(graph: &Polygraph<'_>, sorted: &[u32]) -> Self {
        Self { earliest: vec![0; sorted.len()], latest: vec![NEVER; sorted.len()] }.narrowed(graph, sorted, 1)
    }

    /// Makes the estimates agree with the edges, each of which takes `length`.
    fn narrowed(mut self, graph: &Polygraph<'_>, sorted: &[u32], length: i32) -> Self {
        let edges = sorted.iter().flat_map(|node| &graph.incoming[*node as usize]);
        let edges = edges.map(|link| (link.from as usize, link.to as usize));
        for (from, to) in edges.clone() {
            self.earliest[to] = self.earliest[to].max(self.earliest[from] + length);
        }
        for (from, to) in edges.rev() {
            self.latest[from] = self.latest[from].min(self.latest[to] - length);
        }
        self
    }

    /// The more likely order of two chains. It does not depend on the order in which they are given.
    pub(super) fn guess(&self, graph: &Polygraph<'_>, pair: Precedes) -> Guess {
        let rate = |order: Precedes| {
            let (earlier, later) = (&graph.chains[order.0 as usize], &graph.chains[order.1 as usize]);
            let gap = self.earliest[later.last_commit as usize] - self.latest[earlier.first_commit as usize];
            Guess { confidence: gap, order }
        };
        rate(pair).max(rate(pair.reversed()))
    }

    /// An initial schedule: positions that increase along every edge, with gaps between them.
    pub(super) fn positions(&self, graph: &Polygraph<'_>, sorted: &[u32]) -> Vec<i64> {
        let mut positions = vec![0; sorted.len()];
        for &node in sorted {
            let own = if node < graph.expiry(0) { i64::from(self.latest[node as usize]) << 30 } else { 0 };
            let sources = graph.incoming[node as usize].iter().map(|link| positions[link.from as usize] + (1 << 10));
            positions[node as usize] = sources.fold(own, i64::max);
        }
        positions
    }
}
