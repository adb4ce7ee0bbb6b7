title: the manifest references a table before it is synced
origin: >-
  RocksDB HISTORY: a table was brought in without a sync of the file
mechanism: >-
  A finished table is not synced before the manifest references it and the WAL that it replaces is deleted.
check: the database reopens; durability by prefix
campaign: storm crashes
edits:
  - item: Builder::finish
    replace: |-
      self.file.sync().await?;
    with: ""
