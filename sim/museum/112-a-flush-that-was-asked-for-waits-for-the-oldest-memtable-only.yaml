title: a flush that was asked for waits for the oldest memtable only
origin: >-
  Our own design invites it: the list is newest first, and the background takes its last. From memory, the like:
  RocksDB checkpoints and backups that missed what a flush had not yet written.
mechanism: >-
  Several memtables are frozen, because writes are faster than the disk. Whoever asks for a flush waits until the
  oldest of them is in a table, not the newest. A checkpoint or a backup then copies the tables that there are,
  with an empty log: acknowledged writes of the newer memtables are not in the copy.
check: >-
  a checkpoint and a backup hold everything that was committed when they were asked for
campaign: not known
edits:
  - item: Core::until_flushed
    replace: |-
      let Some(last) = self.view.load().frozen.first().map(|frozen| frozen.last) else { return Ok(()) };
    with: |-
      let Some(last) = self.view.load().frozen.last().map(|frozen| frozen.last) else { return Ok(()) };
