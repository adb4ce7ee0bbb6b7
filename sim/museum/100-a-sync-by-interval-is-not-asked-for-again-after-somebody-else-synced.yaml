title: the interval sync is not rescheduled after an explicit sync
origin: >-
  Redis, appendfsync everysec (redis/redis pull requests 5985 and 6053, 2019): the tail of the log may never be synced,
  because one branch leaves before it asks for the sync that is owed
mechanism: >-
  If the WAL is already durable when the interval ends, after an explicit `sync`, the committer returns without clearing
  the sync-pending flag. No later write schedules a sync, so nothing is synced until the next memtable switch or
  explicit `sync`.
check: >-
  with Durability::Interval a power loss takes at most the acknowledged writes of the last interval
campaign: not known
edits:
  - item: Committer::serve
    replace: |-
      self.is_sync_due = false;
    with: |-
      if self.writer.is_synced() {
          return;
      }
      self.is_sync_due = false;
