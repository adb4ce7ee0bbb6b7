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
  - item: flush
    replace: |-
      let horizon = core.registry.horizon(core.world.clock().now());
    with: |-
      static KNOWN: parking_lot::Mutex<std::collections::BTreeMap<usize, super::snapshot::Horizon>> =
          parking_lot::Mutex::new(std::collections::BTreeMap::new());
      let known = KNOWN.lock().remove(&(Arc::as_ptr(core) as usize));
      let horizon = known.unwrap_or_else(|| core.registry.horizon(core.world.clock().now()));
  - item: flush
    replace: |-
      remove_segments(core, frozen.log.number).await;
    with: |-
      remove_segments(core, frozen.log.number).await;
      KNOWN.lock().insert(Arc::as_ptr(core) as usize, core.registry.horizon(core.world.clock().now()));
