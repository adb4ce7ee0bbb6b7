title: an acceptor ignores its partition promise
origin: >-
  this design: one proposer for each partition
mechanism: >-
  A replaced proposer still gets its rows accepted, and its successor overwrites them without having seen them.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Found::acceptor
    replace: |-
      self.of_key.under(self.of_partition)
    with: |-
      self.of_key
