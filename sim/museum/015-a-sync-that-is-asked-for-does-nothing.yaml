title: an explicit sync is skipped at durability none
origin: >-
  RocksDB HISTORY: syncs were skipped after a keyspace was dropped, and SyncWAL did not cover all files
mechanism: >-
  At durability `none`, an explicit sync returns immediately: an option for ordinary writes is applied to it.
check: durability by prefix
campaign: storm crashes
edits:
  - item: Committer::sync
    replace: |-
      let synced = timed_sync(core, &mut self.writer).await;
    with: |-
      if core.options.durability == Durability::None {
          return Ok(());
      }
      let synced = timed_sync(core, &mut self.writer).await;
