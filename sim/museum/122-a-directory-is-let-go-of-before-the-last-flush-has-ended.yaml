title: a directory is let go of before the last flush has ended
origin: vaelii, issue 48 (the lock of a directory is given back while a compaction still runs)
mechanism: >-
  Closing gives the lock back before it waits for the background, and not after. Whoever waits for the directory (the next process of a
  rolling restart tries until it is free) opens it while a flush of the old engine is at its end. That one writes its edit into a
  manifest that is replaced by now, and removes the segments of the log that its table makes needless; but the new engine has
  read the manifest before, and holds what is in these segments in memory alone. A crash before its first flush loses it.
check: an acknowledged write survives a restart and a crash after it
campaign: storm crashes
edits:
  - item: Db::close
    replace: |-
      self.core.stop();
    with: |-
      self.core.stop();
      // The directory is free before anybody hears that it is.
      drop(self.core.lock.lock().unwrap_or_else(std::sync::PoisonError::into_inner).take());
  - item: Db::close
    replace: |-
      drop(self.core.lock.lock().unwrap_or_else(std::sync::PoisonError::into_inner).take());
    with: ""
