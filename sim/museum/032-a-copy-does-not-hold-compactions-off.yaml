title: a copy does not hold compactions off while it links tables
origin: >-
  RocksDB HISTORY: files were deleted while a checkpoint was made
mechanism: >-
  The manifest is let go of before the tables are linked, so a compaction may remove one of them in between.
check: no error without a fault
campaign: storm crashes
edits:
  - item: checkpoint
    replace: |-
      for table in state.shape.newest_first
    with: |-
      drop(held);
      for table in state.shape.newest_first
  - item: checkpoint
    replace: |-
      drop(held);
    with: ""
