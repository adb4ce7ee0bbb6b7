title: a flush releases the WAL of the next memtable
origin: >-
  RocksDB HISTORY: a commit raced the switch of the memtable, and the write was in neither
mechanism: >-
  After the oldest of several immutable memtables is flushed, the manifest says that the WAL starts after the newest
  one. A crash before the others are flushed loses them.
check: durability by prefix
campaign: storm crashes
edits:
  - item: install
    replace: |-
      log: Some(frozen.log),
    with: |-
      log: core.view.load().frozen.first().map(|newest| newest.log),
