title: a keyspace is visible before it is durable
origin: >-
  a risk in this design; RocksDB, issue 14267, is of a crash at the same place (in the middle of making a column family)
mechanism: >-
  A new keyspace's name is visible in memory before the manifest is synced. Another caller opens it and writes, and is
  acknowledged because the WAL is synced separately. After a power loss the write is in the WAL under an id without a
  name, and the next new keyspace gets that id and its data. If the edit was partly written, the directory is rejected
  as corrupt.
check: an acknowledged write is found in its keyspace after a crash; a new keyspace is empty
campaign: storm crashes
edits:
  - item: Core::keyspace
    replace: |-
      self.commit_edit(&mut manifest, &edit).await?;
    with: |-
      self.keyspaces.lock().insert(name.to_string(), number);
      self.commit_edit(&mut manifest, &edit).await?;
  - item: Core::keyspace
    replace: |-
      self.keyspaces.lock().insert(name.to_string(), number);
    with: ""
