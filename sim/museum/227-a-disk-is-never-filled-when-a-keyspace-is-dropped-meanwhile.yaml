title: a disk is never filled when a keyspace is dropped meanwhile
origin: >-
  a bug of our own, found by the first simulated runs that dropped keyspaces while data moved
mechanism: >-
  A node that fills its new disk, or takes partitions that move, has listed those of every keyspace when it began. The others refuse what
  belongs to a keyspace that was dropped since, and it asks them for ever. No other partition can move until then.
check: it comes to rest
campaign: storm fuzz scenarios/a-new-keyspace-has-nothing-of-a-dropped-one.yaml
edits:
  - item: keyspace_dropped
    replace: |-
      while keyspaces.removed().count() == dropped
    with: |-
      while keyspaces.removed().count() >= dropped
