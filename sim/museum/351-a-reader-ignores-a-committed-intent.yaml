title: a reader ignores a committed intent
origin: >-
  this design: transactions
mechanism: >-
  The transaction was acknowledged before its keys were resolved.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: State::read
    replace: |-
      intent.write.is_some() || self.has_expired
    with: |-
      intent.write.is_some() && self.has_expired
