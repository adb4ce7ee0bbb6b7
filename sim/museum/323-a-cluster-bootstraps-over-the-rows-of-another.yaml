title: a cluster bootstraps over the rows of another
origin: "this design: found on real nodes of 0.1.3"
mechanism: >-
  Every node has lost its metadata folder. They bootstrap a new cluster, whose keyspace ids start again, so a new keyspace
  shows the rows of an old one.
check: disaster recovery
campaign: swarm
edits:
  - item: Parts::join
    replace: |-
      stored.as_ref().map_or(0, Placement::cluster)
    with: |-
      0
