//! Bidirectional, zero-copy iteration over all versions of all keys in a memtable.
//!
//! ```text
//!   run 0     a   d │ k   m   n         │ the gap: keys before it are smaller than the current key,
//!   run 1     c   f │ g                 │ keys after it are not
//!                     ▲ the current key: the smallest key directly after a gap
//!   forward   move this run's gap past the key, then take the smallest key after a gap
//!   backward  take the largest key before a gap, then move that run's gap before it
//!   versions  newest ─▶ older ─▶ oldest   singly linked, so backward iteration keeps the newer versions on a stack
//! ```
//!
//! A cursor sees the keys inserted before it was created, and for each key the versions present when it reaches that key. A cursor
//! bound to a sequence yields only the newest visible version of each key, so a scan passes a key in one step however often it was
//! overwritten.

use std::future::{Future, ready};
use std::sync::Arc;

use crate::cursor::{At, Cursor, Seek};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::entry::EntryRef;

use super::arena::{Arena, NodePointer, VersionPointer};
use super::ordered::{self, Element, Runs};
use super::store::Memtable;

/// A cursor over one memtable, which it keeps alive.
#[derive(Debug)]
pub(crate) struct MemtableCursor {
    memtable: Arc<Memtable>,
    runs: Runs,
    /// One gap for each run.
    gaps: Vec<usize>,
    /// The other run with the smallest key after its gap. While the current run stays below that key, moving forward
    /// skips the remaining runs.
    rival: Rival,
    place: Option<Place>,
    /// If `newer_known`: the current key's versions that are newer than the current one, newest first.
    newer: Vec<VersionPointer>,
    newer_known: bool,
    /// Yield only each key's newest version at or below this sequence; `None` for all versions.
    reader: Option<Sequence>,
}

#[derive(Debug, Clone, Copy)]
struct Place {
    run: usize,
    node: NodePointer,
    version: VersionPointer,
    /// The key's newest version when the cursor reached it.
    newest: VersionPointer,
}

#[derive(Debug, Clone, Copy)]
enum Rival {
    Unknown,
    Nowhere,
    In(usize),
}

impl MemtableCursor {
    pub(super) fn new(memtable: Arc<Memtable>, reader: Option<Sequence>) -> Self {
        let runs = memtable.runs();
        let gaps = vec![0; runs.len()];
        let (rival, newer) = (Rival::Unknown, Vec::new());
        Self { memtable, runs, gaps, rival, place: None, newer, newer_known: false, reader }
    }

    fn arena(&self) -> &Arena {
        self.memtable.arena()
    }

    /// The element directly after a run's gap.
    fn behind(&self, run: usize) -> Option<Element> {
        self.runs[run].get(self.gaps[run]).copied()
    }

    /// The element directly before a run's gap.
    fn before(&self, run: usize) -> Option<Element> {
        self.gaps[run].checked_sub(1).map(|index| self.runs[run][index])
    }

    /// The run with the smallest element after its gap, ignoring `except`.
    fn smallest_behind(&self, except: Option<usize>) -> Option<usize> {
        let candidates = (0..self.gaps.len()).filter(|run| Some(*run) != except);
        let candidates = candidates.filter_map(|run| Some((run, self.behind(run)?)));
        candidates.min_by(|(_, left), (_, right)| left.order(*right, self.arena())).map(|(run, _)| run)
    }

    /// The run with the largest element before its gap.
    fn largest_before(&self) -> Option<usize> {
        let candidates = (0..self.gaps.len()).filter_map(|run| Some((run, self.before(run)?)));
        candidates.max_by(|(_, left), (_, right)| left.order(*right, self.arena())).map(|(run, _)| run)
    }

    /// The newest version of a key that the reader sees.
    #[inline]
    fn newest_visible(&self, run: usize, element: Element) -> Option<Place> {
        let newest = element.node(self.arena()).newest();
        let mut version = newest;
        while self.reader.is_some_and(|reader| version.sequence() > reader) {
            version = version.older()?;
        }
        Some(Place { run, node: element.pointer(), version: version.pointer(), newest: newest.pointer() })
    }

    /// Moves to the newest version of the smallest key after the gaps, which must be in `run`.
    fn enter_forward(&mut self, mut run: Option<usize>) {
        self.newer.clear();
        self.newer_known = false;
        self.place = None;
        while let Some((entered, element)) = run.and_then(|run| Some((run, self.behind(run)?))) {
            self.place = self.newest_visible(entered, element);
            if self.place.is_some() {
                return;
            }
            run = Some(self.pass(entered));
        }
    }

    /// Goes to the oldest version of the largest key before the gaps.
    fn enter_backward(&mut self) {
        self.newer.clear();
        self.rival = Rival::Unknown;
        let (run, element) = loop {
            let Some(run) = self.largest_before() else {
                self.place = None;
                return;
            };
            self.gaps[run] -= 1;
            let element = self.runs[run][self.gaps[run]];
            if self.reader.is_none() {
                break (run, element);
            }
            self.place = self.newest_visible(run, element);
            if self.place.is_some() {
                return;
            }
        };
        let newest = element.node(self.memtable.arena()).newest();
        let mut version = newest;
        while let Some(older) = version.older() {
            self.newer.push(version.pointer());
            version = older;
        }
        self.newer_known = true;
        self.place = Some(Place { run, node: element.pointer(), version: version.pointer(), newest: newest.pointer() });
    }

    /// Advances a run's gap past its key and returns the run with the next key, if there is one.
    fn pass(&mut self, run: usize) -> usize {
        self.gaps[run] += 1;
        if matches!(self.rival, Rival::Unknown) {
            self.rival = self.smallest_behind(Some(run)).map_or(Rival::Nowhere, Rival::In);
        }
        let Rival::In(other) = self.rival else { return run };
        let rival = self.behind(other).expect("the runner-up entry is past a gap");
        if self.behind(run).is_some_and(|element| element.order(rival, self.arena()).is_lt()) {
            return run;
        }
        self.rival = Rival::Unknown;
        other
    }

    /// Fills `newer` with the versions from the newest down to, but excluding, the current one.
    fn learn_newer(&mut self, place: Place) {
        self.newer.clear();
        let mut version = place.newest.of(self.memtable.arena());
        while version.pointer() != place.version {
            self.newer.push(version.pointer());
            version = version.older().expect("the current version is in the key's version chain");
        }
        self.newer_known = true;
    }

    fn present(&self) -> Place {
        self.place.expect("the cursor must be valid to move")
    }

    fn set_gaps(&mut self, gap: impl Fn(&ordered::Run, &Arena) -> usize) {
        let arena = self.memtable.arena();
        for (run, place) in self.runs.iter().zip(&mut self.gaps) {
            *place = gap(run, arena);
        }
        self.rival = Rival::Unknown;
    }
}

impl Cursor for MemtableCursor {
    fn at(&self) -> At {
        if self.place.is_some() { At::Entry } else { At::End }
    }

    fn entry(&self) -> EntryRef<'_> {
        let place = self.place.expect("the cursor must be valid to read an entry");
        let version = place.version.of(self.arena());
        EntryRef {
            key: place.node.of(self.arena()).key(),
            sequence: version.sequence(),
            value: version.value(),
            expires_micros: version.expires_micros(),
        }
    }

    fn seek(&mut self, target: Seek<'_>) {
        match target {
            Seek::First => self.set_gaps(|_, _| 0),
            Seek::Last => self.set_gaps(|run, _| run.len()),
            Seek::AtOrBehind(key) | Seek::Before(key) => self.set_gaps(|run, arena| ordered::rank(run, key, arena)),
        }
        match target {
            Seek::First | Seek::AtOrBehind(_) => self.enter_forward(self.smallest_behind(None)),
            Seek::Last | Seek::Before(_) => self.enter_backward(),
        }
    }

    fn next(&mut self) {
        let place = self.present();
        let older = if self.reader.is_none() { place.version.of(self.memtable.arena()).older() } else { None };
        let Some(older) = older else {
            let next = self.pass(place.run);
            self.enter_forward(Some(next));
            return;
        };
        if self.newer_known {
            self.newer.push(place.version);
        }
        self.place = Some(Place { version: older.pointer(), ..place });
    }

    fn previous(&mut self) {
        let place = self.present();
        if self.reader.is_some() {
            self.enter_backward();
            return;
        }
        if !self.newer_known {
            self.learn_newer(place);
        }
        match self.newer.pop() {
            Some(version) => self.place = Some(Place { version, ..place }),
            None => self.enter_backward(),
        }
    }

    fn load(&mut self) -> impl Future<Output = Result<(), Error>> + Send {
        ready(Ok(()))
    }
}
