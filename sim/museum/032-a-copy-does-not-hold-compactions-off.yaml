title: a checkpoint does not block compactions while it links tables
origin: >-
  RocksDB HISTORY: files were deleted while a checkpoint was made
mechanism: >-
  The manifest lock is released before the tables are linked, so a compaction can delete one in between.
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
