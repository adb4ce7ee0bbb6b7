title: the directory of a new table is not synced
origin: >-
  RocksDB HISTORY: a table was linked without a sync of the directory
mechanism: >-
  A table's bytes are durable, but its directory entry is not, when the manifest references it.
check: the database reopens
campaign: storm crashes
edits:
  - item: open_outputs
    replace: |-
      disk.sync_dir(&core.directory).await?;
    with: ""
