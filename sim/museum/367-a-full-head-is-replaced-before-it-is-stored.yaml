title: a full head is replaced before it is stored
origin: >-
  this design: change feeds
mechanism: >-
  A reader that is behind finds no segment.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Publisher::append
    replace: |-
      shard.head.is_full
    with: |-
      shard.head.is_full && false
