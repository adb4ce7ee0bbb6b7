title: recovery believes the page cache after a failed sync
origin: PostgreSQL, LMDB, Redis and others (Rebello and others, Can Applications Recover from fsync Failures?, ATC 2020)
mechanism: >-
  After a failed sync the kernel counts pages as clean that never reached the disk. The restarted process reads them,
  syncs them, which does nothing, and goes on above a hole that shows when the power goes.
check: files are sound; comes to rest
campaign: library
edits:
  - item: replace_last
    replace: |-
      Some(number) => replace(disk, directory, number).await,
    with: |-
      Some(number) => disk.remove(&directory.join(copy_name(number))).await,
