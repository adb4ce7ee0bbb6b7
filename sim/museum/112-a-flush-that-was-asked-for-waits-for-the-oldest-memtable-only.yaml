title: an explicit flush waits only for the oldest memtable
origin: >-
  A risk in this design: the list is newest first, and the background takes its last. Similar, from memory: RocksDB
  checkpoints and backups that missed what a flush had not yet written.
mechanism: >-
  Several memtables are immutable because writes outpace the disk. An explicit flush waits for the oldest instead of the
  newest. A checkpoint or backup then copies the existing tables with an empty WAL, and lacks the acknowledged writes in
  newer memtables.
check: a checkpoint or backup contains everything committed before it was requested
campaign: not known
edits:
  - item: Core::until_flushed
    replace: |-
      let Some(last) = self.view.load().frozen.first().map(|frozen| frozen.last) else { return Ok(()) };
    with: |-
      let Some(last) = self.view.load().frozen.last().map(|frozen| frozen.last) else { return Ok(()) };
