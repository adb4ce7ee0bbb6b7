title: a tombstone is dropped above the data that it hides
origin: >-
  RocksDB HISTORY and LevelDB issue 178: deletes came back after a compaction
mechanism: >-
  Whether anything older lies below is asked of every level but the deepest. A merge above it drops its
  tombstones, and what they deleted is there again.
check: >-
  no resurrection: reads after compaction
campaign: storm crashes
edits:
  - item: Selection::has_older
    replace: |-
      (0..shape.depth()).any
    with: |-
      (0..shape.depth().saturating_sub(1)).any
