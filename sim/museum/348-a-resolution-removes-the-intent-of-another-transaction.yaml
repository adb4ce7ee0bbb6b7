title: a resolution removes the intent of another transaction
origin: >-
  this design: transactions
mechanism: >-
  The key was resolved and taken again before the resolution arrived.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: State::clear
    replace: |-
      intent.holder.transaction == transaction
    with: |-
      intent.holder.transaction == transaction || true
