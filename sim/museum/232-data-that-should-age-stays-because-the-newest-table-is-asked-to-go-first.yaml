title: FIFO compaction drops nothing because it tries the newest table first
origin: >-
  this design: FIFO compaction drops data in insertion order (compaction/pick/fifo.rs)
mechanism: >-
  A level's runs are examined newest first. A table with older data in its range cannot be dropped, so nothing is,
  however far the size limit is exceeded.
check: only the oldest data is dropped, and enough of it
campaign: storm crashes
edits:
  - item: by_age
    replace: |-
      oldest_first(shape)
    with: |-
      {
          let mut runs: Vec<_> = oldest_first(shape).collect();
          runs.sort_by_key(|(level, index, _)| (std::cmp::Reverse(*level), *index));
          runs.into_iter()
      }
  - item: by_bytes
    replace: |-
      oldest_first(shape)
    with: |-
      {
          let mut runs: Vec<_> = oldest_first(shape).collect();
          runs.sort_by_key(|(level, index, _)| (std::cmp::Reverse(*level), *index));
          runs.into_iter()
      }
