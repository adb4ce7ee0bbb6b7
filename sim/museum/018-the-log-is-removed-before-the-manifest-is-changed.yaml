title: the WAL is deleted before the manifest is updated
origin: >-
  sled 851: headers were zeroed before the snapshot was synced, and a second crash finished the damage
mechanism: >-
  A flush deletes the segments that its table replaces before the manifest references the table. A crash in between
  leaves neither.
check: the database reopens; durability by prefix
campaign: storm crashes
edits:
  - item: install
    replace: |-
      let mut manifest = core.manifest.lock().await;
    with: |-
      remove_segments(core, frozen.log.number).await;
      let mut manifest = core.manifest.lock().await;
