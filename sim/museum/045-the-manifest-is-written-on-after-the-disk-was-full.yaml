title: the manifest is written on after the disk was full
origin: >-
  RocksDB HISTORY: the disk was full inside a manifest record, and the next was appended behind it
mechanism: >-
  An edit that found no space is told to the job, and the engine goes on: half of a record stays in the
  manifest, and the state in memory has an edit that the disk has not.
check: no panic; opens again after the disk was full
campaign: storm crashes
edits:
  - item: Core::commit_edit
    replace: |-
      committed.map_err(|cause| match manifest.is_intact() {
          true => Error::Disk(cause),
          false => Error::Poisoned { cause: self.poison(cause) },
      })
    with: |-
      let is_full = |cause: &crate::world::DiskError| cause.kind == crate::world::DiskErrorKind::NoSpace;
      committed.map_err(|cause| match manifest.is_intact() || is_full(&cause) {
          true => Error::Disk(cause),
          false => Error::Poisoned { cause: self.poison(cause) },
      })
