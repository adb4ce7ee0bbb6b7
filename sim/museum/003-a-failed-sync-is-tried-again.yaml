title: a failed sync is retried
origin: PostgreSQL and others (Rebello and others, Can Applications Recover from fsync Failures?, ATC 2020)
mechanism: >-
  The kernel marks pages clean after a failed writeback, so the second sync does nothing and succeeds. The writes are
  acknowledged but not on disk. File handles reject calls after a failure, so the mutant reopens the file.
check: durability by prefix after a failed sync
campaign: storm crashes
edits:
  - item: Writer::sync
    replace: |-
      self.file.sync().await?;
    with: |-
      if self.file.sync().await.is_err() {
          let path = self.directory.join(segment_name(self.number));
          self.file = Arc::new(self.disk.open(&path, crate::world::Access::Append).await?);
          self.file.sync().await?;
      }
