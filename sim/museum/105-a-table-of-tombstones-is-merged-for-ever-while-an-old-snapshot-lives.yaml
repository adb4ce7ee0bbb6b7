title: a table of tombstones is merged for ever while an old snapshot lives
origin: >-
  RocksDB, infinite compaction loops: bottommost files are marked for compaction by one rule, and come out as they went in
  by another (issue 10752, pull request 14228)
mechanism: >-
  The picker is told the newest snapshot where it asks for the oldest. A table that is half tombstones is written again as
  soon as the newest snapshot has passed them; the merge keeps them for the oldest one, its output is as dense as its input,
  and is picked again at once.
check: >-
  compaction comes to an end when nobody writes: `settle` returns, also while snapshots are held
campaign: not known
edits:
  - item: Core::context
    replace: |-
      let oldest = horizon.sequences.first().copied();
    with: |-
      let oldest = horizon.sequences.last().copied();
