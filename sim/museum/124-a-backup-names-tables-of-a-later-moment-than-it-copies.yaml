title: a backup references newer tables than it copies
origin: YugabyteDB, issue 1491 (a checkpoint taken while a compaction ends); RocksDB had several like it
mechanism: >-
  A backup lists the tables to copy before taking the manifest lock, and records the manifest's state afterwards. A
  flush or compaction in between adds tables that are never copied. The backup succeeds but cannot be restored. Needs
  concurrent writes or compaction.
check: a successful backup can be restored
campaign: storm crashes
edits:
  - item: hold
    replace: |-
      let manifest = core.manifest.lock().await;
      core.check_writable()?;
      let state = manifest.as_ref().ok_or(Error::ReadOnly)?.state.clone();
      check_prefix(core, &state)?;
    with: ""
  - item: hold
    replace: |-
      assert_eq!(tables.len() as u64, state.shape.tables(), "the view and the manifest have the same tables");
    with: ""
  - item: hold
    replace: |-
      Ok(Held { state, tables: Opaque::new(tables) })
    with: |-
      let state = core.manifest.lock().await.as_ref().ok_or(Error::ReadOnly)?.state.clone();
      check_prefix(core, &state)?;
      Ok(Held { state, tables: Opaque::new(tables) })
