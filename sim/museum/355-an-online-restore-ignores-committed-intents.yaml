title: an online restore ignores committed intents
origin: >-
  this design: transactions
mechanism: >-
  Keys that were resolved before the backup have the transaction, and the others do not.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: committed_value
    replace: |-
      record.state() == Phase::Committed
    with: |-
      record.state() == Phase::Committed && false
