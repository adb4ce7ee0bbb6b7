title: a write at level one is lost when its replica hands off the partition before replicating it
origin: >-
  Stormglass, until swarm seed 700532 showed it; Cassandra's cleanup after moves deletes what was never streamed, too
mechanism: >-
  The acknowledging node's hint stores only the key, since the node has the row. The partition then moves away, the new
  owner streams from the replica that lacks the row, and the hint has nothing to replay.
check: lost_writes
campaign: storm fuzz scenarios/rebalance-sole-copy.yaml
edits:
  - item: FollowUps::remember
    replace: |-
      let passes = if is_acknowledged && holders < majority(replicas.len()) { PASSES } else { 0 };
    with: |-
      let passes = if is_acknowledged && holders == 0 { PASSES } else { 0 };
