title: a keyspace is handed out before it is written down
origin: our own design invites it; RocksDB, issue 14267, is of a crash at the same place (in the middle of making a column family)
mechanism: >-
  The name of a new keyspace is known to everybody in memory before the manifest holds it. While the one who makes it waits for the
  manifest's sync, another opens the keyspace by its name, writes, and is acknowledged, for the log is synced by itself. The power goes
  before the manifest's edit is on the disk: the write is in the log under a number without a name. Nobody finds it any more, and the
  next keyspace that is made gets the number, with somebody else's data in it. Where half of the edit reached the disk, the directory is
  refused as corrupt.
check: an acknowledged write is found in its keyspace after a crash; a new keyspace is empty
campaign: storm crashes
edits:
  - item: Core::keyspace
    replace: |-
      self.commit_edit(&mut manifest, &edit).await?;
    with: |-
      self.keyspaces.lock().unwrap_or_else(PoisonError::into_inner).insert(name.to_string(), number);
      self.commit_edit(&mut manifest, &edit).await?;
  - item: Core::keyspace
    replace: |-
      self.keyspaces.lock().unwrap_or_else(PoisonError::into_inner).insert(name.to_string(), number);
    with: ""
