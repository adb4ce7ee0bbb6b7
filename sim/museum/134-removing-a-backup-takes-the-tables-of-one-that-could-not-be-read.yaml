title: removing a backup takes the tables of one that could not be read
origin: RocksDB, pull request 3518 (deleting a backup removed files of valid ones that the backup engine had not opened)
mechanism: >-
  Removing a backup collects the tables that the others name, and passes over one whose file it cannot read: what is damaged names
  nothing. The file may be sound and only the read have failed. Its tables are then named by nobody and removed, the call reports
  success, and the backup that was to be kept cannot be restored. It takes two backups that do not share all tables, and a disk that
  fails one read.
check: a backup that was reported as made can be restored until it is removed
campaign: storm crashes
edits:
  - item: remove
    replace: |-
      let (state, _) = read(disk, backups, other).await?;
      named.extend(records(&state).map(|record| stored_name(&entries, record)));
    with: |-
      if let Ok((state, _)) = read(disk, backups, other).await {
          named.extend(records(&state).map(|record| stored_name(&entries, record)));
      }
