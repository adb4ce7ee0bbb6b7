title: a restore ends before its unique index is built
origin: >-
  this design, up to cluster version 4
mechanism: >-
  Applications resume after the restore, and can take the values of documents that the build has not reached.
check: calm phase
campaign: storm fuzz swarm
edits:
  - item: load_keyspace
    replace: |-
      target.await_unique(&plan.name, index).await?;
    with: ""
