title: a backup cannot be restored because an older one was removed while it ran
origin: >-
  RocksDB, pull requests 6015 and 6023: removing old backups also cleaned up files of one that was not complete
  yet
mechanism: >-
  The backup directory lock is released before the first table is copied. A concurrent removal deletes the tables that
  no finished backup references.
check: backups can be restored
campaign: storm crashes
blind: true
edits:
  - item: copy
    replace: |-
      let _lock = claim(disk, backups).await?;
    with: |-
      let _ = claim(disk, backups).await?;
