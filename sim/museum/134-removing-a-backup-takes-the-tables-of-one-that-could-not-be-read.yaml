title: removing a backup deletes the tables of an unreadable one
origin: RocksDB, pull request 3518 (deleting a backup removed files of valid ones that the backup engine had not opened)
mechanism: >-
  Removing a backup collects the tables that other backups reference, and skips any backup whose file it cannot read,
  even after a transient error. That backup's tables are deleted, the call succeeds, and the backup cannot be restored.
  Needs two backups with different tables and one failed read.
check: a successful backup can be restored until it is removed
campaign: storm crashes
edits:
  - item: referenced_tables
    replace: |-
      let (state, _) = read(disk, backups, number).await?;
      names.extend(records(&state).map(|record| stored_name(entries, record)));
    with: |-
      if let Ok((state, _)) = read(disk, backups, number).await {
          names.extend(records(&state).map(|record| stored_name(entries, record)));
      }
