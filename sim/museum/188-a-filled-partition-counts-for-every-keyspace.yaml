title: a partition streamed for one keyspace counts as streamed for all
origin: >-
  this design: a node serves a partition only when it has every acknowledged write to it
mechanism: >-
  The record of streamed partitions omits the keyspace, so a rebuilding or receiving node copies the default keyspace
  and skips named ones. It then serves them: reads miss acknowledged writes, and one more lost disk loses them.
check: acknowledged writes missing
campaign: storm fuzz swarm
edits:
  - item: Plan::keyspaces_from
    replace: |-
      self.groups[&factor].keyspaces.range(first..).copied().collect()
    with: |-
      self.groups[&factor].keyspaces.iter().take(1).filter(|id| **id >= first).copied().collect()
