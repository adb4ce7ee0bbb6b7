title: with durability by interval the log is not synced any more once somebody else has synced it
origin: >-
  our own design: durability by interval promises that a power loss takes only what was written within the interval
  (engine/src/db/commit.rs)
mechanism: >-
  When the timer finds everything synced it returns early, and leaves the mark that a timer runs. Later writes believe
  it and start none.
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
