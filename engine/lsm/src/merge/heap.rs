//! A k-way merging cursor: a binary heap of sources, ordered by their current entries.
//!
//! ```text
//!   memtable   a9      c4            ┐
//!   run        a3  b7          d2    ├─▶  a9 a3 b7 c4 d2        (key, newest version first)
//!   run                c1            ┘             c1
//! ```
//!
//! While any source is `Unloaded`, so is the merge. Advancing compares the top source only with its two children as long as that
//! source keeps supplying the next entry. A merge moves in the direction of its last `seek` and cannot reverse without another.

use std::cmp::Ordering;

use crate::cursor::{At, Cursor, Seek};
use crate::error::Error;
use crate::format::entry::EntryRef;

/// A cursor over the union of its sources' entries. No entry may be in two sources.
pub(crate) struct MergeCursor<C> {
    sources: Vec<C>,
    /// Indexes of the sources positioned at an entry, as a binary heap with the next entry on top.
    heap: Vec<u32>,
    /// A stack of the sources that need to load.
    unloaded: Vec<u32>,
    direction: Direction,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Direction {
    Forward,
    Backward,
}

impl<C: Cursor> MergeCursor<C> {
    pub(crate) fn new(sources: Vec<C>) -> Self {
        Self { heap: Vec::with_capacity(sources.len()), sources, unloaded: Vec::new(), direction: Direction::Forward }
    }

    /// The sources, for example to collect their read costs.
    pub(crate) fn sources_mut(&mut self) -> &mut [C] {
        &mut self.sources
    }

    fn is_before(&self, one: u32, other: u32) -> bool {
        let (one, other) = (self.sources[one as usize].entry(), self.sources[other as usize].entry());
        match self.direction {
            Direction::Forward => one.order(&other) == Ordering::Less,
            Direction::Backward => one.order(&other) == Ordering::Greater,
        }
    }

    /// Adds a source to the heap or the unloaded stack according to its state. An exhausted source goes in neither.
    fn place(&mut self, source: u32) {
        match self.sources[source as usize].at() {
            At::Entry => {
                self.heap.push(source);
                self.sift_up(self.heap.len() - 1);
            }
            At::Unloaded => self.unloaded.push(source),
            At::End => {}
        }
    }

    fn sift_up(&mut self, mut index: usize) {
        while index > 0 {
            let parent = (index - 1) / 2;
            if !self.is_before(self.heap[index], self.heap[parent]) {
                return;
            }
            self.heap.swap(index, parent);
            index = parent;
        }
    }

    fn sift_down(&mut self, mut index: usize) {
        loop {
            let (left, right) = (2 * index + 1, 2 * index + 2);
            if left >= self.heap.len() {
                return;
            }
            let first = match right < self.heap.len() && self.is_before(self.heap[right], self.heap[left]) {
                true => right,
                false => left,
            };
            if !self.is_before(self.heap[first], self.heap[index]) {
                return;
            }
            self.heap.swap(index, first);
            index = first;
        }
    }

    /// Restores the heap after the top source has moved.
    fn settle_top(&mut self) {
        let top = self.heap[0];
        match self.sources[top as usize].at() {
            At::Entry => self.sift_down(0),
            at => {
                self.heap.swap_remove(0);
                self.sift_down(0);
                if at == At::Unloaded {
                    self.unloaded.push(top);
                }
            }
        }
    }

    fn seek_all(&mut self, target: Seek<'_>, direction: Direction) {
        self.direction = direction;
        self.heap.clear();
        self.unloaded.clear();
        for source in 0..self.sources.len() {
            self.sources[source].seek(target);
            self.place(source as u32);
        }
    }
}

impl<C: Cursor> Cursor for MergeCursor<C> {
    fn at(&self) -> At {
        match (self.unloaded.is_empty(), self.heap.is_empty()) {
            (false, _) => At::Unloaded,
            (true, false) => At::Entry,
            (true, true) => At::End,
        }
    }

    #[inline(always)]
    fn entry(&self) -> EntryRef<'_> {
        self.sources[self.heap[0] as usize].entry()
    }

    fn seek(&mut self, target: Seek<'_>) {
        let direction = match target {
            Seek::First | Seek::AtOrBehind(_) => Direction::Forward,
            Seek::Last | Seek::Before(_) => Direction::Backward,
        };
        self.seek_all(target, direction);
    }

    fn next(&mut self) {
        assert_eq!(self.direction, Direction::Forward, "a merge cannot change direction without a seek");
        self.sources[self.heap[0] as usize].next();
        self.settle_top();
    }

    fn previous(&mut self) {
        assert_eq!(self.direction, Direction::Backward, "a merge cannot change direction without a seek");
        self.sources[self.heap[0] as usize].previous();
        self.settle_top();
    }

    async fn load(&mut self) -> Result<(), Error> {
        while let Some(&source) = self.unloaded.last() {
            self.sources[source as usize].load().await?;
            if self.sources[source as usize].at() != At::Unloaded {
                self.unloaded.pop();
                self.place(source);
            }
        }
        Ok(())
    }

    fn set_readahead(&mut self, bytes: usize) {
        self.sources.iter_mut().for_each(|source| source.set_readahead(bytes));
    }
}
