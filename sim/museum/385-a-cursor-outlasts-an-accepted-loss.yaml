title: a cursor outlasts an accepted loss
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A lost shard numbers its changes from the start again, so a cursor skips them. A copy also keeps the rows that were
  lost.
check: disaster recovery
campaign: storm fuzz swarm
edits:
  - item: Metadata::restart_feeds
    replace: |-
      lost.contains(&id) || lost.contains(&old)
    with: |-
      lost.contains(&id) && lost.is_empty()
