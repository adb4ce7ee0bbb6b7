title: a tombstone is dropped while an older snapshot is alive
origin: >-
  RocksDB HISTORY: a snapshot was released or taken during a compaction and a deleted key appeared
mechanism: >-
  A tombstone is dropped once the newest snapshot sees it, instead of the oldest. The older value is kept for the old
  snapshot, and without the tombstone every reader sees it.
check: >-
  no resurrection: reads after compaction
campaign: storm crashes
edits:
  - item: Readers::is_tombstone_done
    replace: |-
      self.is_bottom && self.snapshots.first().is_none_or(|oldest| sequence <= *oldest)
    with: |-
      self.is_bottom && self.snapshots.last().is_none_or(|snapshot| sequence <= *snapshot)
