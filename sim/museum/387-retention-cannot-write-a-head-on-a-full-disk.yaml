title: retention cannot write a head on a full disk
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A feed must move its horizon before it deletes segments, so one that has filled the disk never shrinks.
check: calm phase
campaign: storm fuzz swarm
edits:
  - item: Replica::accept_batch
    replace: |-
      is_head(key)
    with: |-
      key.is_empty()
