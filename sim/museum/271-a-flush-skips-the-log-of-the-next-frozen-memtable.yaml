title: acknowledged writes are lost in a crash under load
origin: >-
  RocksDB in spirit: the log number that a manifest keeps was wrong with several immutable memtables
mechanism: >-
  After a flush, the manifest tells recovery to start at the WAL of the newest immutable memtable instead of just after
  the flushed one.
check: durability by prefix
campaign: storm transactions; storm crashes
blind: true
edits:
  - item: install
    replace: |-
      log: Some(frozen.log),
    with: |-
      log: Some(core.view.load().frozen[0].log),
