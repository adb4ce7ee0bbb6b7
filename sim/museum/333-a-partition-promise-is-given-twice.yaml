title: a partition promise is given twice
origin: >-
  this design: one proposer for each partition
mechanism: >-
  A node claims the same promise again, and then builds on a row that is not its last proposal.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Acceptor::claim
    replace: |-
      (is_first && *promised == ballot)
    with: |-
      (is_first && false)
