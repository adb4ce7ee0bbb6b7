title: two items of a transaction take the same unique value
origin: >-
  this design: unique indexes
mechanism: >-
  The claim names only one of them.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: take
    replace: |-
      other != *item && it.claims.contains(claim)
    with: |-
      other != *item && it.claims.contains(claim) && false
