title: a repaired row votes below a partition promise
origin: >-
  this design: one proposer for each partition
mechanism: >-
  Repair spreads a row that was never chosen. A read returns it while the proposer builds on its predecessor.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Acceptor::before_repair
    replace: |-
      promised.epoch == ballot.epoch && *promised > ballot
    with: |-
      promised.epoch == ballot.epoch && false
