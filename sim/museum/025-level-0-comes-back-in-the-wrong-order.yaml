title: level 0 is recovered in the wrong order
origin: >-
  RocksDB HISTORY: level-0 files were ordered wrongly by sequence
mechanism: >-
  A full manifest lists a level's runs newest first, and recovery prepends each one. Old values shadow new ones.
check: reads after recovery
campaign: storm crashes
edits:
  - item: placing_all
    replace: |-
      let runs = shape.newest_first().collect::<Vec<_>>().into_iter().rev();
    with: |-
      let runs = shape.newest_first();
