title: a merge asks only the newest of several range deletions
origin: our own design invites it; RocksDB keeps the range deletions of each gap between two snapshots apart for this reason
mechanism: >-
  Whether a range deletion hides an entry from every reader is asked of the newest one that covers it, and must be asked of the oldest
  that is newer than the entry. Put a key, delete its range, take a snapshot, delete the range again, merge everything: the second
  deletion is too new for the snapshot, so the entry stays; the first has nothing left to hide, as far as it knows, and goes. The
  snapshot sees the deleted key again. It takes two range deletions that overlap, a snapshot between them, and a merge into the last
  level.
check: what a snapshot shows does not change while it lives; no resurrection
campaign: storm crashes
edits:
  - item: Retain::decide
    replace: |-
      let reader = self.readers.first_reader(entry.sequence);
      if self.tombstones.covering(entry.key, reader).is_some_and(|deleted| deleted > entry.sequence) {
          return Some(Dropped::RangeDeleted);
      }
    with: |-
      let hides = |deleted| deleted > entry.sequence && self.readers.is_hidden(entry.sequence, deleted);
      if self.tombstones.covering(entry.key, Sequence(u64::MAX)).is_some_and(hides) {
          return Some(Dropped::RangeDeleted);
      }
