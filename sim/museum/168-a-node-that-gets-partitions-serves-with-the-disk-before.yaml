title: a node whose disk is new counts as filled with what arrives
origin: >-
  our own design
mechanism: >-
  A node that was given another disk while partitions were on their way to it says that it has them, and the place of its old disk
  is still kept.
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
      self.is_rebuild(), self.placement.handover
    with: |-
      self.is_rebuild() && !self.placement.is_moving(), self.placement.handover
