title: a vote reads a deleted keyspace
origin: >-
  this project: found by a generated scenario with transactions and a truncation
mechanism: >-
  A proposal outlasts the truncation of its keyspace, and builds on a missing row while other nodes still have the chosen one.
check: "invariant: every higher ballot builds on a chosen row"
campaign: storm fuzz swarm
edits:
  - item: Replica::find
    replace: |-
      self.dropped.check(self.placement.keyspace())?;
    with: |-
      let _ = self.dropped.check(self.placement.keyspace());
