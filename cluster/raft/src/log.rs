//! The in-memory Raft log: all entries since the snapshot, and the membership in effect at each index.
//!
//! ```text
//!   snapshot up to 7, term 2 │ 8 t2  9 t3  10 t3  11 t4
//!                            ╰─ held in memory: metadata is small, and followers mostly need the tail
//! ```
//!
//! Log Matching: two logs with an entry of the same index and term are identical up to it (thesis, section 3.5).

use bytes::Bytes;

use super::membership::Membership;

/// The payload of an entry.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Body {
    /// The no-op that a new leader appends in order to commit earlier entries.
    Empty,
    /// A command for the state machine.
    Command(Bytes),
    /// A membership, effective from this entry whether or not it is committed.
    Membership(Membership),
}

/// A log entry.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Entry {
    /// Its index, starting at 1.
    pub index: u64,
    /// The term of the leader that wrote it.
    pub term: u64,
    /// Its payload.
    pub body: Body,
}

impl Entry {
    /// The size of its command, in bytes.
    fn bytes(&self) -> usize {
        if let Body::Command(command) = &self.body { command.len() } else { 0 }
    }
}

/// The entries since a snapshot.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Log {
    /// The last index covered by the snapshot; 0 for none.
    start_index: u64,
    start_term: u64,
    entries: Vec<Entry>,
    /// Each membership with the index of its entry. The first is the snapshot's.
    memberships: Vec<(u64, Membership)>,
    /// Total size of all commands.
    bytes: usize,
}

impl Log {
    /// An empty log after a snapshot with this last index and term.
    pub fn behind(start_index: u64, start_term: u64, membership: Membership) -> Self {
        Self { start_index, start_term, entries: Vec::new(), memberships: vec![(start_index, membership)], bytes: 0 }
    }

    /// Total size of all commands, in bytes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// The last index covered by the snapshot.
    pub fn start_index(&self) -> u64 {
        self.start_index
    }

    /// The index of the last entry.
    pub fn last_index(&self) -> u64 {
        self.start_index + self.entries.len() as u64
    }

    /// The term of the last entry.
    pub fn last_term(&self) -> u64 {
        self.entries.last().map_or(self.start_term, |entry| entry.term)
    }

    /// The term at an index; `None` if it is compacted or beyond the end.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        if index == self.start_index {
            return Some(self.start_term);
        }
        self.entry(index).map(|entry| entry.term)
    }

    /// The entry at an index, if it is in the log.
    pub fn entry(&self, index: u64) -> Option<&Entry> {
        let place = index.checked_sub(self.start_index + 1)?;
        self.entries.get(usize::try_from(place).ok()?)
    }

    /// Up to `most` entries starting at `from`, within `bytes_most` bytes. The first entry may exceed the byte limit.
    pub fn from_within(&self, from: u64, most: usize, bytes_most: usize) -> &[Entry] {
        let entries = self.from(from, most);
        let mut bytes = 0;
        let fit = entries.iter().take_while(|entry| {
            bytes += entry.bytes();
            bytes <= bytes_most
        });
        let fit = fit.count().max(1).min(entries.len());
        &entries[..fit]
    }

    /// Up to `most` entries starting at `from`.
    pub fn from(&self, from: u64, most: usize) -> &[Entry] {
        assert!(from > self.start_index, "entry {from} was compacted into the snapshot at {}", self.start_index);
        let begin = ((from - self.start_index - 1) as usize).min(self.entries.len());
        &self.entries[begin..self.entries.len().min(begin.saturating_add(most))]
    }

    /// Adds an entry at the end.
    pub fn push(&mut self, entry: Entry) {
        assert_eq!(entry.index, self.last_index() + 1, "log indexes must be contiguous");
        assert!(entry.term >= self.last_term(), "terms must not decrease");
        if let Body::Membership(membership) = &entry.body {
            self.memberships.push((entry.index, membership.clone()));
        }
        self.bytes += entry.bytes();
        self.entries.push(entry);
    }

    /// Removes all entries after `last`.
    pub fn truncate_after(&mut self, last: u64) {
        assert!(last >= self.start_index, "a snapshot contains only committed entries");
        let gone = self.entries.drain(((last - self.start_index) as usize).min(self.entries.len())..);
        self.bytes -= gone.map(|entry| entry.bytes()).sum::<usize>();
        self.memberships.retain(|(index, _)| *index <= last);
    }

    /// Discards the entries up to `index`, which a snapshot covers.
    pub fn compact(&mut self, index: u64) {
        let term = self.term_at(index).expect("the snapshot's last entry is in the log");
        let gone = self.entries.drain(..(index - self.start_index) as usize);
        self.bytes -= gone.map(|entry| entry.bytes()).sum::<usize>();
        let before = self.memberships.iter().rposition(|(at, _)| *at <= index).expect("a log always has a membership");
        self.memberships.drain(..before);
        (self.start_index, self.start_term) = (index, term);
        self.memberships[0].0 = index;
    }

    /// The latest membership and the index of its entry.
    pub fn membership(&self) -> (&Membership, u64) {
        let (index, membership) = self.memberships.last().expect("a log always has a membership");
        (membership, *index)
    }

    /// The membership in effect at an index.
    pub fn membership_at(&self, index: u64) -> &Membership {
        let found = self.memberships.iter().rev().find(|(at, _)| *at <= index);
        &found.expect("the index is not before the snapshot").1
    }

    /// Whether a log with this last index and term is at least as up to date as this one. This election restriction denies votes
    /// to candidates that lack a committed entry (thesis, section 3.6.1).
    pub fn is_covered_by(&self, last_index: u64, last_term: u64) -> bool {
        (last_term, last_index) >= (self.last_term(), self.last_index())
    }

    /// The last entry up to `index` whose term is at most `term`. No later entry can match a log that has `term` at `index`, so
    /// conflict resolution skips whole terms.
    pub fn last_within(&self, index: u64, term: u64) -> (u64, u64) {
        let mut at = index.min(self.last_index());
        while at > self.start_index && self.term_at(at).is_some_and(|held| held > term) {
            at -= 1;
        }
        (at, self.term_at(at).unwrap_or(0))
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;

    fn log(terms: &[u64]) -> Log {
        let mut log = Log::behind(0, 0, Membership::settled([NodeId(1)], []));
        for (index, term) in (1..).zip(terms) {
            log.push(Entry { index, term: *term, body: Body::Empty });
        }
        log
    }

    #[test]
    fn a_log_goes_on_behind_its_snapshot_with_the_members_it_had() {
        let mut log = log(&[1, 1, 2]);
        let more = Membership::settled([NodeId(1), NodeId(2)], []);
        log.push(Entry { index: 4, term: 2, body: Body::Membership(more.clone()) });
        log.push(Entry { index: 5, term: 3, body: Body::Empty });
        assert_eq!(log.membership(), (&more, 4));
        log.compact(4);
        assert_eq!((log.start_index(), log.last_index(), log.last_term()), (4, 5, 3));
        assert_eq!((log.term_at(3), log.term_at(4), log.term_at(5), log.term_at(6)), (None, Some(2), Some(3), None));
        assert_eq!(log.membership(), (&more, 4));
        log.truncate_after(4);
        assert_eq!((log.last_index(), log.last_term()), (4, 2));
    }

    #[test]
    fn a_batch_is_limited_by_size_but_has_at_least_one_entry() {
        let mut log = log(&[]);
        for (index, bytes) in (1..).zip([10, 20, 30, 90, 5]) {
            log.push(Entry { index, term: 1, body: Body::Command(vec![0; bytes].into()) });
        }
        let count = |from, most, bytes| log.from_within(from, most, bytes).len();
        assert_eq!(
            [count(1, 9, 60), count(1, 9, 59), count(1, 2, 60), count(4, 9, 60), count(6, 9, 60)],
            [3, 2, 2, 1, 0]
        );
        assert_eq!(log.bytes(), 155);
        log.truncate_after(4);
        log.compact(2);
        assert_eq!(log.bytes(), 120);
    }

    #[test]
    fn truncating_an_entry_reverts_its_membership() {
        let mut log = log(&[1]);
        log.push(Entry { index: 2, term: 1, body: Body::Membership(Membership::settled([NodeId(7)], [])) });
        log.truncate_after(1);
        assert_eq!(log.membership(), (&Membership::settled([NodeId(1)], []), 0));
    }

    #[test]
    fn a_conflict_passes_over_whole_terms() {
        let follower = log(&[1, 1, 1, 2, 2, 2]);
        assert_eq!(follower.last_within(9, 1), (3, 1));
        assert_eq!(follower.last_within(2, 5), (2, 1));
        assert_eq!(follower.last_within(6, 0), (0, 0));
    }

    #[test]
    fn the_longer_log_wins_only_within_a_term() {
        let mine = log(&[1, 2, 2]);
        assert!(mine.is_covered_by(3, 2) && mine.is_covered_by(4, 2) && mine.is_covered_by(1, 3));
        assert!(!mine.is_covered_by(2, 2) && !mine.is_covered_by(9, 1));
    }
}
