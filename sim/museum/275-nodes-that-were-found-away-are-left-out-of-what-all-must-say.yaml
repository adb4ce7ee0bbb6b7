title: keys that were deleted while a node was down are back when it returns
origin: >-
  CASSANDRA-10446: a repair without the replicas that are down must not count as one
mechanism: >-
  Replicas found down earlier in a repair pass are excluded for later partitions, and no longer block the proof that all
  replicas are in sync.
check: comes to rest; converged
campaign: storm fuzz scenarios/tombstone-gc-waits-for-replica.yaml
blind: true
edits:
  - item: AntiEntropy::make_equal
    replace: |-
      let mut pass = Pass
    with: |-
      let silent: Vec<NodeId> = silent.into_iter().take(0).collect();
      let mut pass = Pass
