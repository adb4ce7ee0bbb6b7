title: the folder of a new table is not synced
origin: >-
  RocksDB HISTORY: a table was linked without a sync of the directory
mechanism: The bytes of a table are durable and its name is not when the manifest begins to rely on it.
check: opens again
campaign: storm crashes
edits:
  - item: open_outputs
    replace: |-
      disk.sync_dir(&core.directory).await?;
    with: ""
