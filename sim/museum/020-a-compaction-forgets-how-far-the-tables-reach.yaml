title: a compaction resets the last flushed sequence number
origin: >-
  etcd 13766: the applied index went back; RocksDB HISTORY: the last sequence of a checkpoint was too small
mechanism: >-
  A manifest edit without a last flushed sequence number resets it to zero. A checkpoint taken after a compaction
  restarts at sequence 1, below the versions that it contains.
check: a checkpoint contains what it claims
campaign: storm crashes
edits:
  - item: VersionState::apply
    replace: |-
      self.last_sequence = self.last_sequence.max(edit.last_sequence.unwrap_or_default());
    with: |-
      self.last_sequence = edit.last_sequence.unwrap_or(self.last_sequence);
