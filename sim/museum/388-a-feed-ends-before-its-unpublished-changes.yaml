title: a feed ends before its unpublished changes
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A reader is told that it has everything while committed changes are still in intents and outboxes.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: read
    replace: |-
      if request.skips_barrier
    with: |-
      if request.limit > 0
