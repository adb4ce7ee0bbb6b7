title: interval syncs stop after an explicit sync
origin: >-
  this design: durability by interval promises that a power loss takes only what was written within the interval
  (engine/lsm/src/db/commit/mod.rs)
mechanism: >-
  If the timer finds everything synced, it returns early without clearing the timer-running flag. Later writes see the
  flag and start no timer.
check: durability by prefix
campaign: storm crashes
blind: true
edits:
  - item: Committer::serve
    replace: |-
      self.is_sync_due = false;
    with: |-
      if self.writer.is_synced() {
          return;
      }
      self.is_sync_due = false;
