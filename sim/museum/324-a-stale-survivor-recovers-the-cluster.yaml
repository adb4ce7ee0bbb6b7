title: a stale survivor recovers the cluster
origin: "this design: found on real nodes of 0.1.3"
mechanism: >-
  After quorum loss, a node that missed the creation of a keyspace recovers the cluster although another survivor has it.
  The keyspace is lost.
check: disaster recovery
campaign: swarm
edits:
  - item: better_survivor
    replace: |-
      state.log > own
    with: |-
      state.log > own && false
