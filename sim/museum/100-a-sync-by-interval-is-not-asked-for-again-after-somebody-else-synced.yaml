title: a sync by interval is not asked for again after somebody else synced
origin: >-
  Redis, appendfsync everysec (redis/redis pull requests 5985 and 6053, 2019): the tail of the log may never be synced,
  because one branch leaves before it asks for the sync that is owed
mechanism: >-
  When the interval is over and the log is durable already (somebody called `sync` meanwhile), the committer has nothing to
  do and leaves before it takes back the note that a sync is on its way. From then on no write asks the clock for one:
  nothing is synced until the memtable is switched or somebody calls `sync`.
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
