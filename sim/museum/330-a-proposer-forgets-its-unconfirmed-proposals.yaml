title: a proposer forgets its unconfirmed proposals
origin: >-
  this design: one proposer for each partition
mechanism: >-
  The own replica misses a row that the others accept. The next proposal builds on the row before it.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Leadership::base
    replace: |-
      self.unconfirmed.get(key)
    with: |-
      self.unconfirmed.get(&key[..0])
