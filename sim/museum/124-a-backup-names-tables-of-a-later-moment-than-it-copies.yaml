title: a backup names tables of a later moment than it copies
origin: YugabyteDB, issue 1491 (a checkpoint taken while a compaction ends); RocksDB had several like it
mechanism: >-
  A backup lists the tables that it will copy before it waits for the manifest, and writes down what the manifest says after. A
  flush or a merge that ends while it waits puts tables into the backup's file that nobody copies. The backup is reported as
  made, and cannot be restored. It takes a backup of a database that is being written to or compacted.
check: a backup that was reported as made can be restored
campaign: storm crashes
edits:
  - item: hold
    replace: |-
      let manifest = core.manifest.lock().await;
      let state = manifest.as_ref().ok_or(Error::ReadOnly)?.state.clone();
    with: ""
  - item: hold
    replace: |-
      Ok(Held { state, tables })
    with: |-
      let state = core.manifest.lock().await.as_ref().ok_or(Error::ReadOnly)?.state.clone();
      Ok(Held { state, tables })
