title: a rebuild never finishes if a keyspace is dropped during it
origin: a Stormglass bug, found by the first simulated runs that dropped keyspaces while data moved
mechanism: >-
  A rebuilding or receiving node lists the partitions of every keyspace at the start. Its sources reject requests for a
  keyspace dropped since, and it retries indefinitely, which blocks all other moves.
check: it comes to rest
campaign: storm fuzz scenarios/keyspace-drop-and-recreate.yaml
edits:
  - item: keyspaces_outdated
    replace: |-
      keyspaces.removed().count() != planned.removed().count()
    with: |-
      keyspaces.removed().count() < planned.removed().count()
