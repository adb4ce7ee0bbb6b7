title: a sync that is asked for does nothing where writes need none
origin: >-
  RocksDB HISTORY: syncs were skipped after a keyspace was dropped, and SyncWAL did not cover all files
mechanism: >-
  At durability `none` a caller who asks for a sync gets an answer at once: an option about ordinary writes is
  applied to an explicit promise.
check: durability by prefix
campaign: storm crashes
edits:
  - item: Committer::sync
    replace: |-
      let synced = self.writer.sync().await;
    with: |-
      if core.options.durability == Durability::None {
          return Ok(());
      }
      let synced = self.writer.sync().await;
