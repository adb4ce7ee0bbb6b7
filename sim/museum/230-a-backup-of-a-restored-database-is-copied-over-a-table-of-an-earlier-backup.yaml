title: a backup of a restored database overwrites a table of an earlier backup
origin: this engine, before backups of restored databases were restored as well
mechanism: >-
  A different table with the same name in the backup directory is treated as a corrupt copy and overwritten. It belongs
  to the original database, whose later backups can no longer be restored.
check: a backup's contents never change
campaign: storm crashes
edits:
  - item: missing
    replace: |-
      check_table(disk, &backups.join(name), record).await.is_err().then(|| long_name(record))
    with: |-
      check_table(disk, &backups.join(name), record).await.is_err().then(|| stored_name(entries, record))
