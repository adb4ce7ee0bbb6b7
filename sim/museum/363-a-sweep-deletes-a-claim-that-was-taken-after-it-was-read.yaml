title: a sweep deletes a claim that was taken after it was read
origin: >-
  this design: unique indexes
mechanism: >-
  Another document can then take the value.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Claims::sweep
    replace: |-
      self.claims.replace(claim, &read, None)
    with: |-
      self.claims.write(claim, None, None)
