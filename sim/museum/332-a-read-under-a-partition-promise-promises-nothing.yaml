title: a read under a partition promise promises nothing
origin: >-
  this design: one proposer for each partition
mechanism: >-
  A replica that missed the claim answers the read, and then accepts a row of the former proposer.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Acceptor::claim
    replace: |-
      Ok(partition != Some(ballot))
    with: |-
      Ok(is_first)
