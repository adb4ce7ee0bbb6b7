title: a compaction checks only the newest of several range deletions
origin: a risk in this design; RocksDB keeps the range deletions of each gap between two snapshots apart for this reason
mechanism: >-
  Whether an entry is hidden from all readers is checked against the newest covering range deletion instead of the
  oldest one newer than the entry. Put a key, delete its range, take a snapshot, delete the range again, compact: the
  entry stays because the second deletion is newer than the snapshot, and the first is dropped as obsolete. The snapshot
  sees the deleted key. Needs a compaction into the last level.
check: a live snapshot's contents do not change; no resurrection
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
