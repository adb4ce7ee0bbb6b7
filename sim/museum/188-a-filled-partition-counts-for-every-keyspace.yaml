title: a partition that was filled for one keyspace counts as filled for all others
origin: >-
  our own design: a node answers for a partition only when it has all that was ever acknowledged there
mechanism: >-
  The note of which partitions are filled leaves out the keyspace, so that a node with a new disk, or one that partitions move
  to, copies the keys without a keyspace and skips those of named ones. It then serves them as if it had them: reads miss
  acknowledged writes, and one more lost disk loses them.
check: acknowledged writes missing
campaign: storm fuzz swarm
edits:
  - item: Plan::keyspaces_from
    replace: |-
      self.groups[&factor].keyspaces.range(first..).copied().collect()
    with: |-
      self.groups[&factor].keyspaces.iter().take(1).filter(|id| **id >= first).copied().collect()
