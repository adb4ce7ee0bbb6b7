title: a failed flush deletes a table that the manifest may reference
origin: RocksDB, issue 4990 and pull requests 5379 and 6949; Pebble had it too
mechanism: >-
  A failed flush deletes its tables even if the manifest write failed. After a failed append or sync the manifest's
  content is unknown, and after a failed rollover it definitely has the edit. On reopening, the manifest references a
  missing table, and a database with an intact WAL is rejected as corrupt.
check: recovery opens after a disk error, with every acknowledged write
campaign: storm crashes
edits:
  - item: flush
    replace: |-
      job.undo_unless_named().await;
    with: |-
      job.undo().await?;
