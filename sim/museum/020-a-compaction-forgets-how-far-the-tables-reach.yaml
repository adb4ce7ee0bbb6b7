title: a compaction forgets how far the tables reach
origin: >-
  etcd 13766: the applied index went back; RocksDB HISTORY: the last sequence of a checkpoint was too small
mechanism: >-
  An edit that says nothing of the last write in tables sets it to zero. A copy made after a compaction begins
  at sequence 1 again, below the versions that it holds.
check: a copy holds what it says
campaign: storm crashes
edits:
  - item: VersionState::apply
    replace: |-
      self.last_sequence = self.last_sequence.max(edit.last_sequence.unwrap_or_default());
    with: |-
      self.last_sequence = edit.last_sequence.unwrap_or(self.last_sequence);
