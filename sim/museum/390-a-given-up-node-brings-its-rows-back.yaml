title: a given-up node brings its rows back
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A node whose loss was accepted returns, and offers its rows to the new replicas. Other documents have taken their
  unique values meanwhile, and no feed has them.
check: disaster recovery
campaign: storm fuzz swarm
edits:
  - item: offer
    replace: |-
      given_up.filter(|_| is_tracked)
    with: |-
      given_up.filter(|_| is_tracked && keyspace == u32::MAX)
