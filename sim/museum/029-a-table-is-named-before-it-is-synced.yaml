title: a table is named by the manifest before it is synced
origin: >-
  RocksDB HISTORY: a table was brought in without a sync of the file
mechanism: >-
  The file of a finished table is not synced before the manifest relies on it and the log that it replaces goes.
check: opens again; durability by prefix
campaign: storm crashes
edits:
  - item: Builder::finish
    replace: |-
      self.file.sync().await?;
    with: ""
