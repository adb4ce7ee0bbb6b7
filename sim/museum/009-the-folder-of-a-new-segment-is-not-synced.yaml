title: the directory of a new WAL segment is not synced
origin: LevelDB and HDFS (Pillai and others, All File Systems Are Not Created Equal, OSDI 2014); RocksDB HISTORY
mechanism: >-
  A new WAL segment is synced, but its directory entry is not. A power loss unlinks a file that holds acknowledged
  writes.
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
