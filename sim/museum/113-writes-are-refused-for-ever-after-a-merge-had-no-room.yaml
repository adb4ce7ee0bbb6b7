title: writes are rejected permanently after a compaction runs out of space
origin: >-
  From memory: RocksDB databases that stayed read-only after a compaction had met a full disk, although there was space
  again (its automatic recovery was made for that, and fixed several times).
mechanism: >-
  A compaction hits a full disk while no flush is pending, and sets a flag that rejects all writes. Only a successful
  flush clears the flag, and without writes no memtable fills. Writes are rejected even after space is freed, until an
  explicit flush or a reopen.
check: writes are accepted again once space is available
campaign: storm crashes
edits:
  - item: Core::lack_of_room
    replace: |-
      let cause = no_tables.filter(|_| self.view.load().frozen.len() > 1)?;
    with: |-
      let cause = no_tables?;
  - item: run_job
    replace: |-
      core.set_out_of_space(None);
    with: ""
  - item: next
    replace: |-
      core.set_out_of_space(None);
    with: ""
