title: when data moves, keyspaces whose replication is not the cluster's lose rows
origin: >-
  our own design: a step of a move ends when every node is filled to which something moves
  (cluster/src/metadata/moving.rs)
mechanism: >-
  Only the replica sets of the cluster's own replication are looked at. A node that gets a partition by those of a
  keyspace with another replication is not waited for, serves what it has not got, and the old replica deletes its rows.
check: lost_writes
campaign: storm fuzz scenarios/operators-who-change-their-minds-lose-nothing.yaml
blind: true
edits:
  - item: Metadata::arrivals
    replace: |-
      for replication in self.replications()
    with: |-
      for replication in [placement.replication()]
