title: range tombstones are lost when the output has no entries
origin: >-
  RocksDB, DeleteRange: compactions whose output holds nothing but range deletions need a table opened for them
  (compaction_job.cc has a branch for this; from memory)
mechanism: >-
  A flush or compaction that keeps no entries never opens an output table, and discards its range tombstones. This
  happens when a memtable has only range deletions, or they cover all earlier writes. The WAL is then released, and the
  deleted keys in older tables reappear.
check: >-
  what a range deletion deleted stays deleted after a flush, a compaction and a restart
campaign: not known
edits:
  - item: Writer::step_at_end
    replace: |-
      if self.tombstones_written < self.tombstones.len() {
          if self.builder.is_none() {
              return Step::Begin;
          }
          self.end_tombstones_at(None);
      }
      if self.builder.is_some() { Step::Finish } else { Step::End }
    with: |-
      if self.builder.is_none() {
          return Step::End;
      }
      self.end_tombstones_at(None);
      Step::Finish
