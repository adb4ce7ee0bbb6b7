title: a flush lets go of the log of the next memtable
origin: >-
  RocksDB HISTORY: a commit raced the switch of the memtable, and the write was in neither
mechanism: >-
  When the oldest of several frozen memtables is in a table, the manifest says that the log begins behind the
  newest of them. A crash before the others are flushed loses them.
check: durability by prefix
campaign: storm crashes
edits:
  - item: install
    replace: |-
      log: Some(frozen.log),
    with: |-
      log: core.view.load().frozen.first().map(|newest| newest.log),
