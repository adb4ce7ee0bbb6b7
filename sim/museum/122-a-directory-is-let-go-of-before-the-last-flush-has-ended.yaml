title: the directory lock is released before the last flush ends
origin: vaelii, issue 48 (the lock of a directory is released while a compaction still runs)
mechanism: >-
  Close releases the lock before waiting for background work. The next process, as in a rolling restart, opens the
  directory while the old engine finishes a flush. The old engine writes its edit to a superseded manifest and deletes
  the flushed WAL segments. The new engine has their contents only in memory, and loses them if it crashes before its
  first flush.
check: an acknowledged write survives a restart and a crash after it
campaign: storm crashes
edits:
  - item: Handle::close
    replace: |-
      self.core.stop();
    with: |-
      self.core.stop();
      // The directory is free before anybody hears that it is.
      drop(self.core.lock.lock().take());
  - item: Handle::close
    replace: |-
      drop(self.core.lock.lock().take());
    with: ""
