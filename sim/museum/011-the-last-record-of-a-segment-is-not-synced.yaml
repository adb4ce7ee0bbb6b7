title: the last record of a segment is not synced
origin: >-
  RocksDB HISTORY: a WAL was not synced before the next one was used; LevelDB 251: blocks of the log reach the
  disk out of order
mechanism: >-
  The end of a full segment is not synced before the next segment records that segment's length. After a power loss the
  WAL is inconsistent.
check: the database reopens
campaign: storm crashes
edits:
  - item: Writer::finish
    replace: |-
      self.sync().await?;
    with: ""
