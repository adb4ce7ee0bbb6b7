title: the folder of a new segment is not synced
origin: LevelDB and HDFS (Pillai and others, All File Systems Are Not Created Equal, OSDI 2014); RocksDB HISTORY
mechanism: >-
  A new segment of the log is synced, its name is not. Writes are acknowledged in a file that a power loss makes
  nameless.
check: durability by prefix
campaign: storm crashes
edits:
  - item: settle_segment
    replace: |-
      file.sync().await?;
      disk.sync_dir(directory).await
    with: |-
      let _ = (disk, directory);
      file.sync().await
