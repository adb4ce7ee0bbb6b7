//! Records requests to the engine and its acknowledgements, and derives what must survive a crash.
//!
//! ```text
//!   boundary   ... 41 ──────────── 42 ────────────── 43 ...
//!   write 7         issued (42)         acknowledged, durable (43)
//!   crash in state 41: it may be present           in state 42: it and all earlier writes must be present
//! ```
//!
//! A disk state lasts from one I/O boundary to the next. Events in between are tagged with the boundary count and apply to that
//! state, so each state is checked against the guarantees at its end, when they are strongest.
//!
//! The ledger never reads the database: sequence numbers come from acknowledgements.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use engine::world::WallTime;
use parking_lot::{Mutex, MutexGuard};

use super::plan::{Action, Change, Key};

/// A time in 2090: after every run, but before values with `Expiry::Never` expire.
const LONG_AFTER: WallTime = WallTime { micros: 3_800_000_000_000_000 };

/// Every key that has a value, with the sequence that wrote it.
pub(super) type Held = BTreeMap<Key, (Bytes, u64)>;

/// One atomic write.
#[derive(Debug, Clone)]
pub(super) struct Write {
    pub(super) changes: Vec<Change>,
    /// The wall-clock time of the request, from which TTLs are measured.
    pub(super) asked: WallTime,
    /// The boundary count when it was issued.
    pub(super) issued_at: u64,
    /// The sequence of its last change, once it was acknowledged.
    pub(super) sequence: Option<u64>,
    /// The boundary count when it became durable.
    pub(super) durable_at: Option<u64>,
    /// The engine rejected it and guaranteed that it was not applied.
    pub(super) is_refused: bool,
}

/// A requested checkpoint or restored backup.
#[derive(Debug, Clone)]
pub(super) struct Copy {
    pub(super) path: PathBuf,
    /// The last acknowledged sequence at the time of the request. The copy must include it.
    pub(super) at_least: u64,
    /// The boundary count when it was requested.
    pub(super) issued_at: u64,
    /// The boundary count when it completed, and the last sequence reported for it.
    pub(super) made: Option<(u64, u64)>,
}

/// The writes of a run, recorded as they happen. Clones share state.
#[derive(Debug, Clone)]
pub(super) struct Ledger {
    boundaries: Arc<AtomicU64>,
    writes: Arc<Mutex<Vec<Write>>>,
    copies: Arc<Mutex<Vec<Copy>>>,
    /// The name prefix for copies.
    copies_named: Arc<str>,
}

impl Ledger {
    /// An empty ledger that uses a disk's boundary counter.
    pub(super) fn new(boundaries: Arc<AtomicU64>) -> Self {
        Self { boundaries, writes: Arc::default(), copies: Arc::default(), copies_named: "copy".into() }
    }

    /// A ledger for an engine that already holds all of `log`. Its copies use a separate name prefix.
    pub(super) fn after(log: &Log, boundaries: Arc<AtomicU64>, copies_named: &str) -> Self {
        let old = |(write, sequence): (&Arc<Write>, &u64)| {
            let (sequence, durable_at) = (Some(*sequence), Some(0));
            Write { issued_at: 0, sequence, durable_at, is_refused: false, ..Write::clone(write) }
        };
        let writes = log.writes.iter().zip(&log.sequences).map(old).collect();
        Self { writes: Arc::new(Mutex::new(writes)), copies_named: copies_named.into(), ..Self::new(boundaries) }
    }

    /// The current boundary count.
    pub(super) fn now(&self) -> u64 {
        self.boundaries.load(Ordering::Relaxed)
    }

    fn writes(&self) -> MutexGuard<'_, Vec<Write>> {
        self.writes.lock()
    }

    /// Records a write before it is issued. Returns its index.
    pub(super) fn issue(&self, changes: Vec<Change>, asked: WallTime) -> usize {
        let (mut writes, issued_at) = (self.writes(), self.now());
        writes.push(Write { changes, asked, issued_at, sequence: None, durable_at: None, is_refused: false });
        writes.len() - 1
    }

    /// Records an acknowledgement, and whether the durability mode makes the write durable.
    pub(super) fn acknowledge(&self, number: usize, sequence: u64, is_durable: bool) {
        let write = &mut self.writes()[number];
        write.sequence = Some(sequence);
        write.durable_at = is_durable.then(|| self.now());
    }

    /// Records a rejection.
    pub(super) fn refuse(&self, number: usize) {
        self.writes()[number].is_refused = true;
    }

    /// The writes that are acknowledged now, for [`Ledger::synced`].
    pub(super) fn acknowledged(&self) -> Vec<usize> {
        let writes = self.writes();
        (0..writes.len()).filter(|number| writes[*number].sequence.is_some()).collect()
    }

    /// Records a successful sync that started after the `covered` writes were acknowledged.
    pub(super) fn synced(&self, covered: &[usize]) {
        let (now, mut writes) = (self.now(), self.writes());
        for number in covered {
            writes[*number].durable_at.get_or_insert(now);
        }
    }

    /// Records a recovery up to sequence `last`, which makes all those writes durable.
    pub(super) fn recovered(&self, last: u64) {
        let (now, mut writes) = (self.now(), self.writes());
        for write in writes.iter_mut().filter(|write| write.sequence.is_some_and(|sequence| sequence <= last)) {
            write.durable_at.get_or_insert(now);
        }
    }

    fn copies(&self) -> MutexGuard<'_, Vec<Copy>> {
        self.copies.lock()
    }

    /// Records a copy before it is requested. Returns its destination path.
    pub(super) fn issue_copy(&self) -> PathBuf {
        let at_least = self.writes().iter().filter_map(|write| write.sequence).max().unwrap_or(0);
        let mut copies = self.copies();
        let path = PathBuf::from(format!("/{}-{}", self.copies_named, copies.len()));
        copies.push(Copy { path: path.clone(), at_least, issued_at: self.now(), made: None });
        path
    }

    /// Records that the latest copy completed and ends at `sequence`.
    pub(super) fn copied(&self, sequence: u64) {
        let now = self.now();
        self.copies().last_mut().expect("a copy is requested before it completes").made = Some((now, sequence));
    }

    /// The acknowledged writes in sequence order, followed by the others in issue order, which is correct if they were issued
    /// serially. Rejected writes are omitted.
    pub(super) fn log(&self) -> Log {
        let mut writes = self.writes().clone();
        writes.retain(|write| !write.is_refused);
        writes.sort_by_key(|write| write.sequence.unwrap_or(u64::MAX));
        let mut log = Log { copies: self.copies().clone(), ..Log::default() };
        writes.into_iter().for_each(|write| log.push(write));
        log
    }
}

/// The reference model: writes in commit order, and the expected contents after each.
#[derive(Debug, Clone, Default)]
pub(super) struct Log {
    writes: Vec<Arc<Write>>,
    /// The sequence of each write's last change.
    sequences: Vec<u64>,
    /// The contents after each write, including expired values.
    held: Vec<Arc<Held>>,
    /// Expiry times by sequence.
    expiring: BTreeMap<u64, WallTime>,
    /// In request order.
    copies: Vec<Copy>,
}

/// Bounds on the number of writes that survive a crash in one disk state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Bounds {
    /// Number of durable writes.
    pub(super) at_least: usize,
    /// Number of issued writes.
    pub(super) at_most: usize,
    /// The boundary count at the end of the state, used to check copies.
    pub(super) end: u64,
}

impl Log {
    /// Adds the next write.
    pub(super) fn push(&mut self, write: Write) {
        let mut sequence = self.sequences.last().copied().unwrap_or(0);
        let mut held = self.held.last().map(|held| Held::clone(held)).unwrap_or_default();
        change(&mut held, &write.changes, sequence);
        for (_, action) in &write.changes {
            sequence += 1;
            if let Action::PutUntil(_, expiry) = action {
                self.expiring.insert(sequence, expiry.of(write.asked));
            }
        }
        self.sequences.push(sequence);
        self.held.push(Arc::new(held));
        self.writes.push(Arc::new(write));
    }

    /// The log after a recovery found the first `count` writes at boundary count `end`. The writes count as issued at time zero,
    /// and their durability is reset because it applied to the previous disk. Completed copies stay completed.
    pub(super) fn recovered(&self, count: usize, end: u64) -> Self {
        let old = |write: &Arc<Write>| Arc::new(Write { issued_at: 0, durable_at: None, ..Write::clone(write) });
        let writes = self.writes[..count].iter().map(old).collect();
        let copies = self.copies_at(end).map(|(copy, is_made)| {
            let made = copy.made.filter(|_| is_made).map(|(_, sequence)| (0, sequence));
            Copy { issued_at: 0, made, ..copy.clone() }
        });
        let (sequences, held) = (self.sequences[..count].to_vec(), self.held[..count].to_vec());
        // Later writes were lost, and their sequences will be reused.
        let expiring = self.expiring.range(..=self.sequence_after(count)).map(|(sequence, at)| (*sequence, *at));
        Self { writes, sequences, held, expiring: expiring.collect(), copies: copies.collect() }
    }

    /// The copies requested by boundary count `end`, and whether each had completed.
    pub(super) fn copies_at(&self, end: u64) -> impl Iterator<Item = (&Copy, bool)> {
        let copies = self.copies.iter().filter(move |copy| copy.issued_at <= end);
        copies.map(move |copy| (copy, copy.made.is_some_and(|(at, _)| at <= end)))
    }

    /// How many writes there are.
    pub(super) fn len(&self) -> usize {
        self.writes.len()
    }

    /// Write number `index`, from 0.
    pub(super) fn write(&self, index: usize) -> &Write {
        &self.writes[index]
    }

    /// The sequence after the first `count` writes.
    pub(super) fn sequence_after(&self, count: usize) -> u64 {
        count.checked_sub(1).map_or(0, |last| self.sequences[last])
    }

    /// The number of writes up to `sequence`; `None` if it falls inside a batch or after the last write.
    pub(super) fn count_to(&self, sequence: u64) -> Option<usize> {
        match sequence {
            0 => Some(0),
            _ => self.sequences.binary_search(&sequence).ok().map(|index| index + 1),
        }
    }

    /// The expected contents after the first `count` writes, once all short TTLs have expired.
    pub(super) fn held_after(&self, count: usize) -> Held {
        self.held_at(count, LONG_AFTER)
    }

    /// The expected contents after the first `count` writes, at time `wall`.
    pub(super) fn held_at(&self, count: usize, wall: WallTime) -> Held {
        let Some(last) = count.checked_sub(1) else { return Held::new() };
        let left = self.held[last].iter().filter(|(_, (_, sequence))| !self.has_expired(*sequence, wall));
        left.map(|(key, value)| (key.clone(), value.clone())).collect()
    }

    /// Like `held_at`, but without the first `gone` writes.
    pub(super) fn held_without(&self, gone: usize, count: usize, wall: WallTime) -> Held {
        let mut held = Held::new();
        for index in gone..count {
            change(&mut held, &self.writes[index].changes, self.sequence_after(index));
        }
        held.retain(|_, (_, sequence)| !self.has_expired(*sequence, wall));
        held
    }

    fn has_expired(&self, sequence: u64, wall: WallTime) -> bool {
        self.expiring.get(&sequence).is_some_and(|expires| *expires <= wall)
    }

    /// Every key that was ever written.
    pub(super) fn keys(&self) -> std::collections::BTreeSet<Key> {
        self.writes.iter().flat_map(|write| &write.changes).map(|(key, _)| key.clone()).collect()
    }

    /// The bounds for a crash between `boundary` and the next boundary.
    pub(super) fn bounds(&self, boundary: usize) -> Bounds {
        let end = boundary as u64 + 1;
        let at_least = self.durable_before(boundary + 1);
        let at_most = self.writes.iter().take_while(|write| write.issued_at <= end).count();
        Bounds { at_least, at_most, end }
    }

    /// The number of writes that were durable before `boundary`. Data written at that boundary proves them durable.
    pub(super) fn durable_before(&self, boundary: usize) -> usize {
        let durable = |write: &Arc<Write>| write.durable_at.is_some_and(|at| at <= boundary as u64);
        self.writes.iter().rposition(durable).map_or(0, |last| last + 1)
    }

    /// Checks that the acknowledged sequences match the order of the writes.
    pub(super) fn check_sequences(&self) -> Result<(), String> {
        for (write, sequence) in self.writes.iter().zip(&self.sequences) {
            if write.sequence.is_some_and(|acknowledged| acknowledged != *sequence) {
                return Err(format!(
                    "a write was acknowledged at {:?}, but its sequence should be {sequence}",
                    write.sequence
                ));
            }
        }
        Ok(())
    }
}

/// Applies changes to `held`. `sequence` is the last sequence of the previous write.
pub(super) fn change(held: &mut Held, changes: &[Change], mut sequence: u64) {
    for (key, action) in changes {
        sequence += 1;
        match action {
            Action::Put(value) | Action::PutUntil(value, _) => {
                drop(held.insert(key.clone(), (value.clone(), sequence)))
            }
            Action::Delete => drop(held.remove(key)),
            Action::DeleteRange(end) => held.retain(|held, _| held < key || *held >= (key.0, end.clone())),
        }
    }
}
