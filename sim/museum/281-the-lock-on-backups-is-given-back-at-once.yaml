title: the last backup cannot be restored, because an older one was removed while it was made
origin: >-
  RocksDB, pull requests 6015 and 6023: removing old backups also cleaned up files of one that was not complete
  yet
mechanism: >-
  The lock on the folder of backups is given back before the first table is copied. A removal then deletes the
  tables that no finished backup names.
check: backups can be restored
campaign: storm crashes
blind: true
edits:
  - item: copy
    replace: |-
      let _lock = claim(disk, backups).await?;
    with: |-
      let _ = claim(disk, backups).await?;
