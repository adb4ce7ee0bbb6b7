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
      static KNOWN: std::sync::Mutex<std::collections::BTreeMap<usize, super::snapshot::Horizon>> =
          std::sync::Mutex::new(std::collections::BTreeMap::new());
      let known = KNOWN.lock().unwrap().remove(&(Arc::as_ptr(core) as usize));
      let horizon = known.unwrap_or_else(|| core.registry.horizon(core.world.clock().now()));
  - item: flush
    replace: |-
      remove_segments(core, frozen.log.number).await;
    with: |-
      remove_segments(core, frozen.log.number).await;
      KNOWN.lock().unwrap().insert(Arc::as_ptr(core) as usize, core.registry.horizon(core.world.clock().now()));
