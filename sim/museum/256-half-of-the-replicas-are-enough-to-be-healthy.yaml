title: a node reports that it can write when half of the replicas respond
origin: this design; load balancers and operators believe what a health check says
mechanism: >-
  The health check requires half of the replicas, rounded down, instead of a majority. One of three suffices, so an
  isolated node that rejects every write reports that it can write.
check: answers to operators
campaign: swarm
edits:
  - item: Demand::is_met
    replace: |-
      counted.quorum().is_written(counted.quorum().by_nodes(is_able), required)
    with: |-
      counted.quorum().is_written(counted.quorum().by_nodes(is_able), required - 1)
