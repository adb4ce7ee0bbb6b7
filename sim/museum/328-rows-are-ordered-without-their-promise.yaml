title: rows are ordered without their promise
origin: >-
  this design: one proposer for each partition
mechanism: >-
  A replaced proposer's row on one replica has a later stamp than the row that its successor had chosen, and repair
  lets it win.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: covers
    replace: |-
      (row.rank(), &row.stored) >= (other.rank(), &other.stored)
    with: |-
      (row.epoch(), row.row.stamp, &row.stored) >= (other.epoch(), other.row.stamp, &other.stored)
