title: a node says that it can write when half of the replicas answer
origin: our own design; load balancers and operators believe what a health check says
mechanism: >-
  The health check counts replicas against half of them, rounded down, and not against a majority. Of three replicas one is
  enough: a node that is cut off from all others, and refuses every write, says that it can write.
check: answers to operators
campaign: swarm
edits:
  - item: without_quorum
    replace: |-
      least >= majority(placement.replication())
    with: |-
      least >= placement.replication() / 2
