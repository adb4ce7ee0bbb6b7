title: a flush takes back a table that the manifest may name
origin: RocksDB, issue 4990 and pull requests 5379 and 6949; Pebble had it too
mechanism: >-
  A flush that fails removes the tables that it has begun, now also when it was the manifest that failed. But after a failed
  append or sync nobody knows what the manifest holds, and after a failure to begin the next one it holds the edit for certain.
  Opened again, the database names a table that is gone: one that lost nothing (its log is whole) is refused as corrupt.
check: recovery opens after a disk error, with every acknowledged write
campaign: storm crashes
edits:
  - item: flush
    replace: |-
      job.undo_unless_named().await;
    with: |-
      job.undo().await?;
