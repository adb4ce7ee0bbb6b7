title: a read does not write back a tombstone
origin: >-
  Cassandra, read repair that leaves out purgeable tombstones, and quorum reads that were not monotonic without blocking
  repair (CASSANDRA-11427 and CASSANDRA-10726, from memory)
mechanism: >-
  A read whose newest row is a tombstone returns immediately, although only one replica may have the tombstone. The next
  quorum read can reach the others and return the old value.
check: >-
  reads at a quorum are linearizable: a key that one read saw deleted is not there again for a later one without a new write
campaign: not known
edits:
  - item: ReadOperation::gathered
    replace: |-
      self.phase = Phase::WritingBack;
    with: |-
      self.phase = Phase::WritingBack;
      if self.newest.as_ref().is_some_and(|newest| newest.row.value.is_none()) {
          self.phase = Phase::Decided;
          return Some(ReadStep::Answer(self.chosen()));
      }
