title: a move loses rows of keyspaces with a non-default replication factor
origin: >-
  this design: a move step ends when every target has finished streaming (cluster/metadata/src/machine/rebalance.rs)
mechanism: >-
  Only replica sets for the cluster's replication factor are considered. The move does not wait for a node that gains a
  partition under another factor. That node serves data that it lacks, and the old replica deletes its rows.
check: lost_writes
campaign: storm fuzz scenarios/rebalance-aborted-moves.yaml
blind: true
edits:
  - item: Metadata::arrivals
    replace: |-
      self.distinct_factors(&placement)
    with: |-
      vec![(0, placement.replication())]
