title: range tombstones are lost when no entry is written with them
origin: >-
  RocksDB, DeleteRange: compactions whose output holds nothing but range deletions need a table opened for them
  (compaction_job.cc has a branch for this; from memory)
mechanism: >-
  A flush or merge that keeps no entry has begun no table when it comes to its end, and ends there, with the range
  tombstones still in hand. This happens when a memtable holds nothing but range deletions, or when these delete all that
  was written before them. The log is then let go of, and what they hid in older tables is seen again.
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
