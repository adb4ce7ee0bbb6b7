title: a snapshot shows an older value of a key that is being overwritten, or none
origin: >-
  RocksDB, pull request 9648: the list of snapshots was older than the memtables that were picked
mechanism: >-
  A flush uses the list of live snapshots from the end of the previous flush. Versions visible only to a newer snapshot
  are dropped.
check: snapshots
campaign: storm crashes
blind: true
edits:
  - item: flush_all
    replace: |-
      while !core.is_stopping()
    with: |-
      let look = || Some(core.registry.horizon(core.world.clock().now()));
      let mut known = look();
      while !core.is_stopping()
  - item: flush_all
    replace: |-
      let flushed = flush(core, &frozen).await;
    with: |-
      let flushed = flush(core, &frozen, known.take()).await;
      known = look();
  - item: flush
    replace: |-
      frozen: &Arc<Frozen>
    with: |-
      frozen: &Arc<Frozen>, known: Option<super::snapshot::Horizon>
  - item: flush
    replace: |-
      core.registry.horizon(core.world.clock().now())
    with: |-
      known.unwrap_or_else(|| core.registry.horizon(core.world.clock().now()))
