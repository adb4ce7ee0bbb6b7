title: a claim is taken from a document that still has its value
origin: >-
  this design: unique indexes
mechanism: >-
  Two documents get the same value.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: take
    replace: |-
      Some(owner) => index.holds(owner, &claim.key).await?,
    with: |-
      Some(owner) => index.holds(owner, &claim.key).await? && false,
