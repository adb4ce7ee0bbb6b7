title: a backup of a restored database is copied over a table of an earlier backup
origin: >-
  our own engine until backups of restored databases were restored as well
mechanism: >-
  A table that is not the one whose name it has in the folder of backups was taken for a damaged copy. It is one of the database from
  whose backup this one was restored, and that database's later backups cannot be restored any more.
check: every backup holds what it did when it was made
campaign: storm crashes
edits:
  - item: missing
    replace: |-
      check_table(disk, &backups.join(name), record).await.is_err().then(|| long_name(record))
    with: |-
      check_table(disk, &backups.join(name), record).await.is_err().then(|| stored_name(entries, record))
