title: a copy is marked as a database before it is whole
origin: >-
  RocksDB HISTORY: a checkpoint that was interrupted opened as a database
mechanism: >-
  The marker that makes a folder a data directory is written before the manifest of the copy. A crash in between
  leaves a database without its tables.
check: a copy holds what it says, or is none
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
