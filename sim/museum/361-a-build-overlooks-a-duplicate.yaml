title: a build overlooks a duplicate
origin: >-
  this design: unique indexes
mechanism: >-
  The index counts as built while two documents have one value.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Claims::adopt
    replace: |-
      self.holds(document, &claim).await?.then(|| owner.clone())
    with: |-
      None
