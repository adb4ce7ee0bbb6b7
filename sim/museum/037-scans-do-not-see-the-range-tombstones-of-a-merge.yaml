title: scans miss the range tombstones of a compacted table
origin: >-
  RocksDB HISTORY: a range tombstone was cached wrongly, and deleted keys appeared in iterators
mechanism: >-
  The list of tables with range tombstones, which scans consult, is updated by flushes but not by compactions.
check: a get finds what a scan finds
campaign: storm crashes
edits:
  - item: View::change_tables
    replace: |-
      self.covering.extend(added.filter(|table| table.covers_ranges()).cloned());
    with: |-
      if edit.removed.is_empty() {
          self.covering.extend(added.filter(|table| table.covers_ranges()).cloned());
      }
