title: the log is removed before the manifest is changed
origin: >-
  sled 851: headers were zeroed before the snapshot was synced, and a second crash finished the damage
mechanism: >-
  A flush removes the segments that its table replaces before the manifest names the table. A crash in between
  leaves neither.
check: opens again; durability by prefix
campaign: storm crashes
edits:
  - item: install
    replace: |-
      let mut manifest = core.manifest.lock().await;
    with: |-
      remove_segments(core, frozen.log.number).await;
      let mut manifest = core.manifest.lock().await;
