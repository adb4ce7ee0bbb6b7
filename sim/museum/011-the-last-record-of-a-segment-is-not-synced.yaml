title: the last record of a segment is not synced
origin: >-
  RocksDB HISTORY: a WAL was not synced before the next one was used; LevelDB 251: blocks of the log reach the
  disk out of order
mechanism: >-
  The seal of a full segment is appended and not synced before the next segment says how long this one is. After
  a power loss the log contradicts itself.
check: opens again
campaign: storm crashes
edits:
  - item: Writer::seal
    replace: |-
      self.sync().await?;
      self.is_sealed = true;
    with: |-
      self.is_sealed = true;
