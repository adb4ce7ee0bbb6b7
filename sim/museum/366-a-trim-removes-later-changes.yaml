title: a trim removes later changes
origin: >-
  this design: change feeds
mechanism: >-
  A write between the read of an outbox and its trim never reaches the feed.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Outbox::trim
    replace: |-
      entry.version() <= published
    with: |-
      entry.version() <= published || true
