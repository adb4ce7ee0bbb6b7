title: a merge passes over what it cannot read
origin: >-
  RocksDB HISTORY: a read error at offset 0 was swallowed during compaction, and keys were lost
mechanism: >-
  A source of a merge whose block cannot be read is taken for one that has ended. Scans leave its keys out, and
  compactions would, but for their books.
check: what is read is right, or refused
campaign: storm crashes
edits:
  - item: MergeCursor::load
    replace: |-
      self.sources[source as usize].load().await?;
      if self.sources[source as usize].at() != At::Unloaded
    with: |-
      let loaded = self.sources[source as usize].load().await;
      if loaded.is_err() {
          self.unloaded.pop();
      } else if self.sources[source as usize].at() != At::Unloaded
