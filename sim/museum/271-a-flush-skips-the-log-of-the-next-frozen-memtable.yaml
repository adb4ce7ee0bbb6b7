title: acknowledged writes are gone after a crash in a busy moment
origin: >-
  RocksDB in spirit: the log number that a manifest keeps was wrong with several immutable memtables
mechanism: >-
  When a memtable is flushed, recovery is told to begin at the log of the newest frozen one, and not behind that which
  was flushed.
check: durability by prefix
campaign: storm transactions; storm crashes
blind: true
edits:
  - item: install
    replace: |-
      log: Some(frozen.log),
    with: |-
      log: Some(core.view.load().frozen[0].log),
