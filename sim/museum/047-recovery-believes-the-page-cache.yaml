title: recovery trusts the page cache after a failed sync
origin: PostgreSQL, LMDB, Redis and others (Rebello and others, Can Applications Recover from fsync Failures?, ATC 2020)
mechanism: >-
  After a failed sync, the kernel marks unwritten pages clean. The restarted process reads them, syncs them to no
  effect, and continues past a hole that the next power loss exposes.
check: files are intact; comes to rest
campaign: library
edits:
  - item: replace_last
    replace: |-
      replace(disk, directory, number).await
    with: |-
      disk.remove(&directory.join(copy_name(number))).await
