title: a merge skips unreadable blocks
origin: >-
  RocksDB HISTORY: a read error at offset 0 was swallowed during compaction, and keys were lost
mechanism: >-
  A merge input with an unreadable block is treated as exhausted. Scans omit its keys; compactions would too, but for
  their accounting checks.
check: reads are correct or fail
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
