title: level 0 comes back in the wrong order
origin: >-
  RocksDB HISTORY: level-0 files were ordered wrongly by sequence
mechanism: >-
  A manifest that says everything lists the runs of a level from the newest, and they are put in front of each
  other as they come. Old values hide new ones.
check: reads after recovery
campaign: storm crashes
edits:
  - item: placing_all
    replace: |-
      let runs = shape.newest_first().collect::<Vec<_>>().into_iter().rev();
    with: |-
      let runs = shape.newest_first();
