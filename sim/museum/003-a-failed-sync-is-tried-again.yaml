title: a failed sync is tried again
origin: PostgreSQL and others (Rebello and others, Can Applications Recover from fsync Failures?, ATC 2020)
mechanism: >-
  The kernel marks pages clean when writing them back failed, so the second sync has nothing to do and says that
  all is well. The writes are acknowledged and not on the disk. Handles refuse after a failure, so the file is opened anew.
check: durability by prefix after a failed sync
campaign: storm crashes
edits:
  - item: Writer::sync
    replace: |-
      self.file.sync().await?;
    with: |-
      if self.file.sync().await.is_err() {
          let path = self.directory.join(segment_name(self.number));
          self.file = self.disk.open(&path, crate::world::Access::Append).await?;
          self.file.sync().await?;
      }
