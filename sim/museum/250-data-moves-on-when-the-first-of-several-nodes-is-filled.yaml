title: data that moves to several nodes moves on when the first of them has it
origin: >-
  our own design: a step of a move ends when every node is filled to which something moves
  (cluster/src/metadata/moving.rs)
mechanism: >-
  One of the nodes that are waited for is enough. The others serve partitions of which they have read a part, and the old
  replicas delete their rows.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: Metadata::end_step_when_filled
    replace: |-
      if step.awaited.is_subset(&step.filled)
    with: |-
      if step.awaited.is_empty() || !step.awaited.is_disjoint(&step.filled)
