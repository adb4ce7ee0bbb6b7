//! The direct serialization graph: the dependencies between transactions.
//!
//! ```text
//!   T1 ──ww──▶ T2   T2 overwrote T1's write              T1 ──wr──▶ T2   T2 read T1's write
//!   T1 ──rw──▶ T2   T2 overwrote what T1 read            T1 ──session──▶ T2
//!   T1 ──▶ moment ──▶ moment ──▶ T2                       T1 ended before T2 began
//! ```
//!
//! Real-time order would need an edge from each transaction to every later one. Instead, the graph has a node for each moment at which
//! transactions ended. Edges lead from a transaction to its end moment, from each moment to the next, and to a transaction from the last
//! moment before it began. A path through any number of moments counts as one step of a cycle.

use crate::history::transactions::{TransactionHistory, TransactionOutcome};

use super::level::Order;

/// The type of a dependency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub(super) enum EdgeKind {
    /// `to` overwrote a write of `from`.
    WriteWrite = 1,
    /// `to` read a write of `from`.
    WriteRead = 2,
    /// `to` overwrote a version that `from` read.
    ReadWrite = 4,
    /// `to` followed `from` in the same process.
    Session = 8,
    /// From a transaction to the moment at which it ended.
    Ended = 16,
    /// From a moment to the next moment, or to a transaction that began after it.
    Began = 32,
}

/// A set of edge kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Kinds(u8);

impl Kinds {
    pub(super) const fn of(kind: EdgeKind) -> Self {
        Self(kind as u8)
    }

    pub(super) const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) const fn has(self, kind: EdgeKind) -> bool {
        self.0 & kind as u8 != 0
    }

    /// The edge kinds that represent `order`.
    pub(super) const fn of_order(order: Order) -> Self {
        match order {
            Order::Any => Self(0),
            Order::Session => Self::of(EdgeKind::Session),
            Order::RealTime => Self::of(EdgeKind::Ended).and(Self::of(EdgeKind::Began)),
        }
    }
}

/// No value: the initial state of a register, and the placeholder in edges without a key or value.
pub(super) const NOTHING: u32 = u32::MAX;

/// One dependency, with its key and values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Edge {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) kind: EdgeKind,
    /// The key; `NOTHING` for session and real-time edges.
    pub(super) key: u32,
    /// What `from` wrote, or had read.
    pub(super) before: u32,
    /// What `to` wrote; `NOTHING` when it read.
    pub(super) after: u32,
}

impl Edge {
    /// A session or real-time edge.
    fn order(from: u32, to: u32, kind: EdgeKind) -> Self {
        Self { from, to, kind, key: NOTHING, before: NOTHING, after: NOTHING }
    }
}

/// Adjacency lists, by source node. Transactions are numbered first, then moments.
#[derive(Debug, Default)]
pub(super) struct Graph {
    edges: Vec<Edge>,
    /// The start of each node's edges, followed by the total count.
    first: Vec<u32>,
}

impl Graph {
    /// Builds the graph from `edges`, and adds the edges of `order` between `committed` transactions.
    pub(super) fn new(history: &TransactionHistory, committed: &[bool], mut edges: Vec<Edge>, order: Order) -> Self {
        let mut nodes = committed.len();
        match order {
            Order::Any => {}
            Order::Session => sessions(history, committed, &mut edges),
            Order::RealTime => nodes = moments(history, committed, &mut edges),
        }
        edges.retain(|edge| edge.from != edge.to);
        let mut first = vec![0_u32; nodes + 1];
        for edge in &edges {
            first[edge.from as usize + 1] += 1;
        }
        for node in 0..nodes {
            first[node + 1] += first[node];
        }
        let mut next = first.clone();
        let mut sorted = vec![Edge::order(0, 0, EdgeKind::Began); edges.len()];
        for edge in edges {
            let place = &mut next[edge.from as usize];
            sorted[*place as usize] = edge;
            *place += 1;
        }
        Self { edges: sorted, first }
    }

    pub(super) fn nodes(&self) -> usize {
        self.first.len().saturating_sub(1)
    }

    /// The indexes of a node's outgoing edges.
    pub(super) fn leaving(&self, node: u32) -> std::ops::Range<u32> {
        self.first[node as usize]..self.first[node as usize + 1]
    }

    pub(super) fn edge(&self, number: u32) -> &Edge {
        &self.edges[number as usize]
    }

    pub(super) fn edges(&self) -> &[Edge] {
        &self.edges
    }
}

fn sessions(history: &TransactionHistory, committed: &[bool], edges: &mut Vec<Edge>) {
    let mut last: std::collections::BTreeMap<u64, u32> = std::collections::BTreeMap::new();
    for (number, transaction) in (0_u32..).zip(history.transactions()) {
        if !committed[number as usize] {
            continue;
        }
        if let Some(before) = last.get(&transaction.process) {
            edges.push(Edge::order(*before, number, EdgeKind::Session));
        }
        // A transaction that timed out may commit after the later ones of its process.
        if transaction.outcome == TransactionOutcome::Committed {
            last.insert(transaction.process, number);
        }
    }
}

/// Adds the moment nodes and their edges; returns the total node count.
fn moments(history: &TransactionHistory, committed: &[bool], edges: &mut Vec<Edge>) -> usize {
    let mut events: Vec<(u64, bool, u32)> = Vec::with_capacity(committed.len() * 2);
    for (number, transaction) in (0_u32..).zip(history.transactions()) {
        if committed[number as usize] {
            events.push((transaction.invoked, false, number));
            let ended = transaction.completed.filter(|_| transaction.outcome == TransactionOutcome::Committed);
            events.extend(ended.map(|place| (place, true, number)));
        }
    }
    events.sort_unstable();
    let mut nodes = committed.len();
    let (mut moment, mut is_begun_since) = (None, true);
    for (_, is_end, number) in events {
        if !is_end {
            edges.extend(moment.map(|moment| Edge::order(moment, number, EdgeKind::Began)));
            is_begun_since = true;
            continue;
        }
        // Completions with no invocation between them share one moment.
        if is_begun_since {
            let next = nodes as u32;
            nodes += 1;
            edges.extend(moment.map(|moment| Edge::order(moment, next, EdgeKind::Began)));
            (moment, is_begun_since) = (Some(next), false);
        }
        edges.extend(moment.map(|moment| Edge::order(number, moment, EdgeKind::Ended)));
    }
    nodes
}
