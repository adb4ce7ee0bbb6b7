title: FIFO compaction drops nothing because it tries the newest table first
origin: >-
  this design: FIFO compaction drops data in insertion order (compaction/pick/fifo.rs)
mechanism: >-
  A level's runs are examined newest first. A table with older data in its range cannot be dropped, so nothing is,
  however far the size limit is exceeded.
check: only the oldest data is dropped, and enough of it
campaign: storm crashes
own_build: true
edits:
  - item: oldest_first
    replace: |-
      shape.runs(level).iter().enumerate().rev()
    with: |-
      shape.runs(level).iter().enumerate()
