title: a node with a new disk counts as rebuilt after receiving moving partitions
origin: this design
mechanism: >-
  A node whose disk was replaced while partitions were moving to it reports that it has them, while its old disk's slot
  is still reserved.
check: lost writes; comes to rest
campaign: storm fuzz swarm
edits:
  - item: Metadata::partitions_filled
    replace: |-
      if self.member(node)?.disk != disk || self.placement().is_some_and(|placement| placement.is_filling(node, disk))
    with: |-
      if self.member(node)?.disk != disk
  - item: Plan::filled
    replace: |-
      match self.is_rebuild()
    with: |-
      match self.is_rebuild() && !self.placement.is_moving()
