title: writes are refused for ever after a merge had no room
origin: >-
  From memory: RocksDB databases that stayed read-only after a compaction had met a full disk, although there was
  space again (its automatic recovery was made for that, and mended several times).
mechanism: >-
  A compaction finds the disk full while no memtable waits to be flushed. That is noted, and from then on every
  write is refused. Only a flush that succeeds takes the note back, and without writes no memtable ever fills and
  is flushed: also when there is room again and compactions succeed, writes are refused until somebody flushes or
  reopens.
check: >-
  once there is room again, writes are accepted again
campaign: not known
edits:
  - item: Core::check_writable
    replace: |-
      Some(cause) if self.view.load().frozen.len() > 1 => Err(Error::OutOfSpace { cause: Arc::clone(cause) }),
      _ => Ok(()),
    with: |-
      Some(cause) => Err(Error::OutOfSpace { cause: Arc::clone(cause) }),
      None => Ok(()),
