title: a checkpoint is marked as a database before it is complete
origin: >-
  RocksDB HISTORY: a checkpoint that was interrupted opened as a database
mechanism: >-
  The data directory marker is written before the checkpoint's manifest. A crash in between leaves a database without
  its tables.
check: a checkpoint contains what it claims, or does not open
campaign: storm crashes
edits:
  - item: seal
    replace: |-
      wal::begin_empty(disk, directory, log).await?;
    with: |-
      directory::mark(disk, directory).await?;
      wal::begin_empty(disk, directory, log).await?;
  - item: seal
    replace: |-
      directory::mark(disk, directory).await?;
    with: ""
