//! Infers a partial version order and the certain dependencies from reads and writes of registers.
//!
//! ```text
//!   nothing ─▶ every value                          a register starts empty
//!   T1 read 4, then wrote 7        4 ─▶ 7            writes follow reads
//!   T1 ended with 4, then T2       4 ─▶ 9            only if the level guarantees real-time order
//!      began with 9
//!
//!   4 ─▶ 7    writer of 4 ──ww──▶ writer of 7    reader of 4 ──rw──▶ writer of 7    writer of 4 ──wr──▶ reader of 4
//! ```
//!
//! A register shows only its current value, so this pass finds fewer dependencies than the one for lists. A cyclic version order is
//! reported here under real-time order. Otherwise it implies circular information flow, which the wr edges reveal.
//!
//! A read gets anti-dependencies to only the first 64 successors of its value. `versions` decides what this pass leaves open.

use std::collections::BTreeMap;

use super::components::{Plain, components};
use super::evidence::{Anomaly, Evidence, Found};
use super::graph::{Edge, EdgeKind, Graph, Kinds, NOTHING};
use super::ledger::{Ledger, ReadResult, Written};
use super::level::{AnomalyKind, Order, Phenomenon};
use crate::history::transactions::{MicroOperation, TransactionHistory, TransactionModel, TransactionOutcome};

/// The maximum number of successor versions to which one read gets anti-dependencies.
const FOLLOWERS_MAX: usize = 64;

/// Infers the dependencies and anomalies of each key.
pub(super) fn infer(ledger: &Ledger<'_>, order: Order, edges: &mut Vec<Edge>, found: &mut Found) {
    for touches in touches(ledger).chunk_by(|one, other| one.key == other.key) {
        Register { ledger, key: touches[0].key, touches }.infer(order, edges, found);
    }
}

/// Whether an edge rests on a version order that only real time shows. A cycle through it rules out no weaker level.
pub(super) fn is_inferred_from_time(history: &TransactionHistory, edge: &Edge) -> bool {
    let read = MicroOperation::ReadValue { key: edge.key, value: edge.before };
    history.model() == Some(TransactionModel::RwRegister)
        && matches!(edge.kind, EdgeKind::WriteWrite | EdgeKind::ReadWrite)
        && edge.before != NOTHING
        && history.operations_of(&history.transactions()[edge.to as usize]).iter().find(|one| one.key() == edge.key)
            != Some(&read)
}

/// A committed transaction's external read and final write of a key.
#[derive(Debug, Clone, Copy)]
pub(super) struct Touch {
    pub(super) key: u32,
    pub(super) transaction: u32,
    /// What it read before it wrote: a value, or `NOTHING`; `None` when it did not read.
    pub(super) read: Option<u32>,
    /// What it wrote last.
    pub(super) wrote: Option<u32>,
}

impl Touch {
    /// The first version that the transaction read or wrote.
    fn first(&self) -> Option<u32> {
        self.read.or(self.wrote)
    }

    /// The version that the transaction left behind.
    fn last(&self) -> Option<u32> {
        self.wrote.or(self.read)
    }
}

/// Sorted by key, then by transaction. A list is represented by its last value.
pub(super) fn touches(ledger: &Ledger<'_>) -> Vec<Touch> {
    let mut touches: Vec<Touch> = Vec::new();
    let mut places: BTreeMap<u32, usize> = BTreeMap::new();
    for (transaction, one) in ledger.committed() {
        places.clear();
        for operation in ledger.history.operations_of(one) {
            let key = operation.key();
            let place = *places.entry(key).or_insert_with(|| {
                touches.push(Touch { key, transaction, read: None, wrote: None });
                touches.len() - 1
            });
            let touch = &mut touches[place];
            let is_first = touch.read.is_none() && touch.wrote.is_none();
            match *operation {
                MicroOperation::Write { value, .. } | MicroOperation::Append { value, .. } => touch.wrote = Some(value),
                MicroOperation::ReadList { first, end, .. } if is_first => {
                    touch.read = ledger.history.elements(first, end).last().copied();
                }
                MicroOperation::ReadValue { value, .. } if is_first => touch.read = Some(value),
                MicroOperation::ReadNothing { .. } if is_first => touch.read = Some(NOTHING),
                _ => {}
            }
        }
    }
    touches.sort_by_key(|touch| touch.key);
    touches
}

/// One key's register.
struct Register<'a, 'h> {
    ledger: &'a Ledger<'h>,
    key: u32,
    /// In the order of their transactions.
    touches: &'a [Touch],
}

/// An ordered pair of versions, and the transactions that prove the order.
#[derive(Debug, Clone, Copy)]
struct Follows {
    before: u32,
    after: u32,
    shown_by: (u32, u32),
}

impl Register<'_, '_> {
    fn infer(&self, order: Order, edges: &mut Vec<Edge>, found: &mut Found) {
        self.check_reads(found);
        self.seen_writes(edges);
        let mut follows: Vec<Follows> = Vec::new();
        for touch in self.touches {
            if let (Some(before), Some(after)) = (touch.read, touch.wrote) {
                let shown_by = (touch.transaction, touch.transaction);
                follows.push(Follows { before, after, shown_by });
            }
        }
        if order == Order::RealTime {
            self.in_time(&mut follows);
        }
        self.behind_nothing(&mut follows);
        if let Some(circle) = shortest_cycle(&follows) {
            if order == Order::RealTime {
                let kind = AnomalyKind { phenomenon: Phenomenon::CyclicVersions, order };
                found.add_kind(kind, || self.contradiction(kind, &circle));
            }
            return;
        }
        self.dependencies(follows, edges);
    }

    fn evidence(&self, value: u32) -> Evidence<'_, '_> {
        Evidence { ledger: self.ledger, key: self.key, value }
    }

    fn write(&self, value: u32) -> Option<Written> {
        self.ledger.find(self.key, value).map(|place| self.ledger.writes[place])
    }

    /// The writer of a value, unless it aborted.
    fn writer(&self, value: u32) -> Option<u32> {
        let writer = self.write(value)?.transaction;
        (self.ledger.outcome(writer) != TransactionOutcome::Aborted).then_some(writer)
    }

    /// Reports thin-air, aborted and intermediate reads.
    fn check_reads(&self, found: &mut Found) {
        for read in self.ledger.reads_of(self.key) {
            let ReadResult::Value(value) = read.seen else { continue };
            let (evidence, reader) = (self.evidence(value), read.transaction);
            match self.write(value) {
                None => found.add(Phenomenon::ThinAir, || evidence.thin_air(reader)),
                Some(write) if self.ledger.outcome(write.transaction) == TransactionOutcome::Aborted => {
                    found.add(Phenomenon::G1a, || evidence.aborted_read(reader, write.transaction));
                }
                Some(write) if !write.is_final && write.transaction != reader => {
                    found.add(Phenomenon::G1b, || evidence.intermediate_read(reader, write.transaction));
                }
                Some(_) => {}
            }
        }
    }

    fn seen_writes(&self, edges: &mut Vec<Edge>) {
        let mut previous = None;
        for read in self.ledger.reads_of(self.key) {
            let ReadResult::Value(value) = read.seen else { continue };
            if previous.replace((read.transaction, value)) == Some((read.transaction, value)) {
                continue;
            }
            let Some(from) = self.writer(value) else { continue };
            let kind = EdgeKind::WriteRead;
            edges.push(Edge { from, to: read.transaction, kind, key: self.key, before: value, after: NOTHING });
        }
    }

    /// Orders a transaction's last version before the first version of each transaction that began after it ended.
    fn in_time(&self, follows: &mut Vec<Follows>) {
        let transactions = self.ledger.history.transactions();
        let mut events: Vec<(u64, bool, &Touch)> = Vec::with_capacity(self.touches.len() * 2);
        for touch in self.touches {
            let one = &transactions[touch.transaction as usize];
            events.push((one.invoked, false, touch));
            events.extend(one.completed.map(|place| (place, true, touch)));
        }
        events.sort_by_key(|(place, ..)| *place);
        // The frontier of completed transactions: their versions follow those of all other completed ones.
        let mut latest: Vec<(u64, u32, u32)> = Vec::new();
        for (place, is_end, touch) in events {
            let Some((first, last)) = touch.first().zip(touch.last()) else { continue };
            if is_end {
                let began = transactions[touch.transaction as usize].invoked;
                latest.retain(|(ended, ..)| *ended >= began);
                latest.push((place, last, touch.transaction));
                continue;
            }
            for (_, before, transaction) in latest.iter().filter(|(_, before, _)| *before != first) {
                follows.push(Follows { before: *before, after: first, shown_by: (*transaction, touch.transaction) });
            }
        }
    }

    /// Orders each value without a predecessor after the initial empty state.
    fn behind_nothing(&self, follows: &mut Vec<Follows>) {
        let mut known: Vec<u32> = follows.iter().map(|follows| follows.after).collect();
        known.sort_unstable();
        for touch in self.touches {
            if let Some(after) = touch.wrote.filter(|value| known.binary_search(value).is_err()) {
                follows.push(Follows { before: NOTHING, after, shown_by: (touch.transaction, touch.transaction) });
            }
        }
    }

    /// Derives ww and rw edges from the version order.
    fn dependencies(&self, mut follows: Vec<Follows>, edges: &mut Vec<Edge>) {
        follows.sort_by_key(|follows| (follows.before, follows.shown_by.1, follows.after));
        follows.dedup_by_key(|follows| (follows.before, follows.after));
        let mut readers: Vec<(u32, u32)> =
            self.touches.iter().filter_map(|touch| touch.read.map(|value| (value, touch.transaction))).collect();
        readers.sort_unstable();
        let edge = |from, to, kind, before, after| Edge { from, to, kind, key: self.key, before, after };
        for follows in follows.chunk_by(|one, other| one.before == other.before) {
            let before = follows[0].before;
            let followers: Vec<(u32, u32)> =
                follows.iter().filter_map(|follows| self.writer(follows.after).map(|to| (to, follows.after))).collect();
            if let Some(from) = self.writer(before).filter(|_| before != NOTHING) {
                edges.extend(followers.iter().map(|(to, after)| edge(from, *to, EdgeKind::WriteWrite, before, *after)));
            }
            let from = readers.partition_point(|(value, _)| *value < before);
            for (_, reader) in readers[from..].iter().take_while(|(value, _)| *value == before) {
                let followers = followers.iter().take(FOLLOWERS_MAX);
                edges.extend(followers.map(|(to, after)| edge(*reader, *to, EdgeKind::ReadWrite, before, *after)));
            }
        }
    }

    fn contradiction(&self, kind: AnomalyKind, circle: &[Follows]) -> Anomaly {
        let history = self.ledger.history;
        let steps: Vec<String> = circle.iter().map(|follows| self.shown(follows)).collect();
        let key = history.key_name(self.key);
        let explanation = format!("the versions of key {key} have no consistent order: {}", steps.join("; "));
        let transactions = circle.iter().flat_map(|follows| [follows.shown_by.0, follows.shown_by.1]).collect();
        Anomaly { steps, ..Anomaly::new(history, kind, transactions, explanation) }
    }

    fn shown(&self, follows: &Follows) -> String {
        let name = |value| super::explain::value(self.ledger.history, value);
        let Follows { before, after, shown_by: (one, other) } = *follows;
        let (before, after) = (name(before), name(after));
        if one == other {
            return format!("T{one} overwrote {before} with {after}");
        }
        format!("T{one} ended with {before} before T{other} began, which read or wrote {after}")
    }
}

/// A shortest cycle of versions; `None` if the order is acyclic.
fn shortest_cycle(follows: &[Follows]) -> Option<Vec<Follows>> {
    let mut values: Vec<u32> = follows.iter().flat_map(|follows| [follows.before, follows.after]).collect();
    values.sort_unstable();
    values.dedup();
    let node = |value: u32| values.binary_search(&value).map_or(0, |place| place as u32);
    // The edge's `key` field holds the index into `follows`.
    let edge = |(place, follows): (u32, &Follows)| {
        let from = node(follows.before);
        let to = node(follows.after);
        Edge { from, to, kind: EdgeKind::WriteWrite, key: place, before: follows.before, after: follows.after }
    };
    let edges = (0_u32..).zip(follows).map(edge).collect();
    let graph = Graph::new(&TransactionHistory::default(), &vec![true; values.len()], edges, Order::Any);
    let (_, count) = components(&Plain { graph: &graph, kinds: Kinds::of(EdgeKind::WriteWrite) });
    if count == 0 {
        return None;
    }
    let shortest = super::search::cycles(&graph, Order::Any).into_iter().min_by_key(|cycle| cycle.edges.len())?;
    Some(shortest.edges.iter().map(|number| follows[graph.edge(*number).key as usize]).collect())
}
