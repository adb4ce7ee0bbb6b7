title: a tombstone-heavy table is compacted endlessly while an old snapshot is live
origin: >-
  RocksDB, infinite compaction loops: bottommost files are marked for compaction by one rule, and come out as they went in
  by another (issue 10752, pull request 14228)
mechanism: >-
  The picker gets the newest snapshot instead of the oldest. A table that is half tombstones is rewritten once the
  newest snapshot has passed them. The compaction keeps them for the oldest snapshot, so its output is picked again
  immediately.
check: >-
  compaction finishes when writes stop: `settle` returns, even while snapshots are held
campaign: not known
edits:
  - item: Core::context
    replace: |-
      let oldest = horizon.sequences.first().copied();
    with: |-
      let oldest = horizon.sequences.last().copied();
