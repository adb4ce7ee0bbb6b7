//! Infers version orders and dependencies from reads of append-only lists.
//!
//! ```text
//!   the longest read of a key   [ 7  4  9 ]          version order: empty, 7, 4, 9
//!   appended by                  T1 T5 T2            T1 ──ww──▶ T5 ──ww──▶ T2
//!   T3 read                     [ 7 ]                T1 ──wr──▶ T3 ──rw──▶ T5
//!   T8 appended 6, never read                        T2 ──ww──▶ T8, and readers of [7 4 9] ──rw──▶ T8
//! ```
//!
//! A list contains its whole version history, which is why Elle prefers lists. A read is an anomaly in itself if it is not a prefix
//! of the longest read, contains a duplicate, or contains a value that was never appended.
//!
//! Committed appends that were never read follow all observed ones. A read gets anti-dependencies to only the first 64 of them per key.

use super::evidence::{Anomaly, Evidence, Found};
use super::graph::{Edge, EdgeKind, NOTHING};
use super::ledger::{Ledger, ReadOf, ReadResult};
use super::level::{AnomalyKind, Phenomenon};
use crate::history::transactions::TransactionOutcome;

/// The maximum number of anti-dependencies from one read to unobserved appends.
const UNSEEN_MAX: usize = 64;

/// Infers the dependencies and anomalies of each key.
pub(super) fn infer(ledger: &Ledger<'_>, edges: &mut Vec<Edge>, found: &mut Found) {
    let mut places = vec![0_u32; ledger.writes.len()];
    for key in 0..ledger.history.keys() {
        let reads = ledger.reads_of(key);
        if reads.is_empty() {
            continue;
        }
        let list = List { ledger, key, reads, longest: longest(ledger, reads) };
        list.infer(&mut places, edges, found);
    }
}

fn values<'h>(ledger: &Ledger<'h>, read: &ReadOf) -> &'h [u32] {
    match read.seen {
        ReadResult::List(first, end) => ledger.history.elements(first, end),
        ReadResult::Value(_) | ReadResult::Nothing => &[],
    }
}

/// The longest list that was read from a key; empty for a register.
pub(super) fn longest_read<'h>(ledger: &Ledger<'h>, key: u32) -> &'h [u32] {
    ledger.reads_of(key).iter().map(|read| values(ledger, read)).max_by_key(|list| list.len()).unwrap_or_default()
}

/// The first of the longest reads.
fn longest(ledger: &Ledger<'_>, reads: &[ReadOf]) -> ReadOf {
    let mut longest = reads[0];
    for read in reads {
        if values(ledger, read).len() > values(ledger, &longest).len() {
            longest = *read;
        }
    }
    longest
}

/// One key's list.
struct List<'a, 'h> {
    ledger: &'a Ledger<'h>,
    key: u32,
    reads: &'a [ReadOf],
    longest: ReadOf,
}

/// The writers of the values in the longest read, by position.
struct Appenders {
    /// The transaction that appended each value; `None` if it aborted or cannot be identified.
    by_place: Vec<Option<u32>>,
    /// The first position with a writer at or after each position. One entry longer than `by_place`.
    next: Vec<Option<usize>>,
    /// The last position with a writer before each position. One entry longer than `by_place`.
    previous: Vec<Option<usize>>,
}

impl Appenders {
    fn new(by_place: Vec<Option<u32>>) -> Self {
        let (mut next, mut previous) = (vec![None; by_place.len() + 1], vec![None; by_place.len() + 1]);
        for (place, appender) in by_place.iter().enumerate() {
            previous[place + 1] = if appender.is_some() { Some(place) } else { previous[place] };
        }
        for (place, appender) in by_place.iter().enumerate().rev() {
            next[place] = if appender.is_some() { Some(place) } else { next[place + 1] };
        }
        Self { by_place, next, previous }
    }

    fn at(&self, place: usize) -> u32 {
        self.by_place[place].expect("only positions with a known appender are queried")
    }
}

impl List<'_, '_> {
    fn infer(&self, places: &mut [u32], edges: &mut Vec<Edge>, found: &mut Found) {
        let order = values(self.ledger, &self.longest);
        self.check_own_order(order, found);
        let appenders = Appenders::new(self.appenders(order, places, found));
        let edge = |from, to, kind, before, after| Edge { from, to, kind, key: self.key, before, after };
        let mut last: Option<usize> = None;
        for place in (0..order.len()).filter(|place| appenders.by_place[*place].is_some()) {
            if let Some(last) = last {
                let (from, to) = (appenders.at(last), appenders.at(place));
                edges.push(edge(from, to, EdgeKind::WriteWrite, order[last], order[place]));
            }
            last = Some(place);
        }
        let mut is_disagreement_told = false;
        let mut whole: Vec<u32> = Vec::new();
        for read in self.reads {
            let list = values(self.ledger, read);
            if !order.starts_with(list) {
                if !is_disagreement_told {
                    found.add(Phenomenon::IncompatibleOrder, || self.disagreement(read));
                    is_disagreement_told = true;
                }
                continue;
            }
            let before = list.last().copied().unwrap_or(NOTHING);
            if let Some(place) = appenders.previous[list.len()] {
                edges.push(edge(appenders.at(place), read.transaction, EdgeKind::WriteRead, order[place], NOTHING));
                self.check_final(place + 1 == list.len(), order[place], read, found);
            }
            match appenders.next[list.len()] {
                Some(place) => {
                    edges.push(edge(read.transaction, appenders.at(place), EdgeKind::ReadWrite, before, order[place]));
                }
                None => whole.push(read.transaction),
            }
        }
        self.unseen(places, last.map(|place| (appenders.at(place), order[place])), &whole, edges);
    }

    /// Reports a transaction whose appends appear out of order or with gaps.
    fn check_own_order(&self, order: &[u32], found: &mut Found) {
        let written = order.iter().filter_map(|value| self.ledger.find(self.key, *value));
        let mut several: Vec<(u32, usize, u32)> = written
            .map(|write| self.ledger.writes[write])
            .enumerate()
            .filter(|(_, write)| write.place > 0 || !write.is_final)
            .map(|(at, write)| (write.transaction, at, write.place))
            .collect();
        several.sort_unstable();
        let is_wrong = |own: &&[(u32, usize, u32)]| {
            own[0].2 > 0 || own.windows(2).any(|pair| !(pair[0].2..=pair[0].2 + 1).contains(&pair[1].2))
        };
        if let Some(own) = several.chunk_by(|one, other| one.0 == other.0).find(is_wrong) {
            let (reader, writer) = (self.longest.transaction, own[0].0);
            found.add(Phenomenon::IncompatibleOrder, || {
                let history = self.ledger.history;
                let (key, list) = (history.key_name(self.key), super::explain::list(history, order));
                let explanation =
                    format!("T{reader} read key {key} as {list}, which skips or reorders the appends of T{writer}");
                let kind = AnomalyKind::plain(Phenomenon::IncompatibleOrder);
                Anomaly::new(history, kind, vec![reader, writer], explanation)
            });
        }
    }

    /// Finds the writer of each value and reports invalid values. Records each write's 1-based position in `places`.
    fn appenders(&self, order: &[u32], places: &mut [u32], found: &mut Found) -> Vec<Option<u32>> {
        let ledger = self.ledger;
        let mut appenders = Vec::with_capacity(order.len());
        for (place, value) in order.iter().enumerate() {
            let evidence = Evidence { ledger, key: self.key, value: *value };
            let Some(write) = ledger.find(self.key, *value) else {
                found.add(Phenomenon::ThinAir, || evidence.thin_air(self.longest.transaction));
                appenders.push(None);
                continue;
            };
            let appender = ledger.writes[write].transaction;
            if places[write] != 0 {
                found.add(Phenomenon::DuplicateElements, || evidence.twice(self.longest.transaction));
                appenders.push(None);
                continue;
            }
            places[write] = place as u32 + 1;
            if ledger.outcome(appender) == TransactionOutcome::Aborted {
                found.add(Phenomenon::G1a, || evidence.aborted_read(self.first_to_see(order, place), appender));
                appenders.push(None);
                continue;
            }
            appenders.push(Some(appender));
        }
        appenders
    }

    /// The first transaction whose read contains the value at `place`.
    fn first_to_see(&self, order: &[u32], place: usize) -> u32 {
        let has_seen = |read: &&ReadOf| values(self.ledger, read).get(place) == Some(&order[place]);
        self.reads.iter().find(has_seen).map_or(self.longest.transaction, |read| read.transaction)
    }

    /// Reports an intermediate read (G1b): the list ends with a value whose writer appended to the key again.
    fn check_final(&self, is_last: bool, value: u32, read: &ReadOf, found: &mut Found) {
        let Some(write) = self.ledger.find(self.key, value).filter(|_| is_last) else { return };
        let write = self.ledger.writes[write];
        if !write.is_final && write.transaction != read.transaction {
            let evidence = Evidence { ledger: self.ledger, key: self.key, value };
            found.add(Phenomenon::G1b, || evidence.intermediate_read(read.transaction, write.transaction));
        }
    }

    /// Orders committed but unobserved appends after all observed ones.
    fn unseen(&self, places: &[u32], last: Option<(u32, u32)>, whole: &[u32], edges: &mut Vec<Edge>) {
        let (from, writes) = self.ledger.writes_to(self.key);
        let mut unseen: Vec<(u32, u32)> = Vec::new();
        for (place, write) in writes.iter().enumerate() {
            if places[from + place] == 0 && self.ledger.committed[write.transaction as usize] {
                unseen.push((write.transaction, write.value));
            }
        }
        unseen.sort_unstable();
        unseen.dedup_by_key(|(transaction, _)| *transaction);
        let before = last.map_or(NOTHING, |(_, value)| value);
        let edge = |from, to, kind, after| Edge { from, to, kind, key: self.key, before, after };
        if let Some((appender, _)) = last {
            edges.extend(unseen.iter().map(|(to, value)| edge(appender, *to, EdgeKind::WriteWrite, *value)));
        }
        for reader in whole {
            let unseen = unseen.iter().take(UNSEEN_MAX);
            edges.extend(unseen.map(|(to, value)| edge(*reader, *to, EdgeKind::ReadWrite, *value)));
        }
    }

    /// Describes a read that is incompatible with the longest read.
    fn disagreement(&self, read: &ReadOf) -> Anomaly {
        let ledger = self.ledger;
        let spell = |read: &ReadOf| super::explain::list(ledger.history, values(ledger, read));
        let explanation = format!(
            "T{} read key {} as {}, and T{} as {}: no order of the appends explains both",
            read.transaction,
            ledger.history.key_name(self.key),
            spell(read),
            self.longest.transaction,
            spell(&self.longest),
        );
        let transactions = vec![read.transaction, self.longest.transaction];
        Anomaly::new(ledger.history, AnomalyKind::plain(Phenomenon::IncompatibleOrder), transactions, explanation)
    }
}
