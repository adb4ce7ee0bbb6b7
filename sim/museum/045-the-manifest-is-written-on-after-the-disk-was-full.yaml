title: the manifest is appended to after an out-of-space error
origin: >-
  RocksDB HISTORY: the disk was full inside a manifest record, and the next was appended behind it
mechanism: >-
  An edit whose sync runs out of space fails its job, but the engine continues as if the edit had been rolled back.
  Its record may still be in the manifest.
check: no panic; the database reopens after the disk was full
campaign: storm crashes
edits:
  - item: Core::commit_edit
    replace: |-
      match manifest.is_intact()
    with: |-
      match manifest.is_intact() || cause.kind == crate::world::DiskErrorKind::NoSpace
