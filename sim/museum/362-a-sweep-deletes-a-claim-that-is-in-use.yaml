title: a sweep deletes a claim that is in use
origin: >-
  this design: unique indexes
mechanism: >-
  Another document can then take the value.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Claims::sweep
    replace: |-
      !self.holds(owner, &claim).await?
    with: |-
      (!self.holds(owner, &claim).await? || true)
