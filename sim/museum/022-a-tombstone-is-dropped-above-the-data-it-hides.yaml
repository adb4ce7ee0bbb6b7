title: a tombstone is dropped above the data that it hides
origin: >-
  RocksDB HISTORY and LevelDB issue 178: deletes came back after a compaction
mechanism: >-
  The check for older data below skips the deepest level. A compaction above it drops its tombstones, and the deleted
  keys reappear.
check: >-
  no resurrection: reads after compaction
campaign: storm crashes
edits:
  - item: Selection::has_older
    replace: |-
      (0..shape.depth()).any
    with: |-
      (0..shape.depth().saturating_sub(1)).any
