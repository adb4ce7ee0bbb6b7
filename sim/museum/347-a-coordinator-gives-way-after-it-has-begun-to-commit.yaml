title: a coordinator gives way after it has begun to commit
origin: >-
  this design: transactions
mechanism: >-
  An older request removes an intent of a transaction whose record then commits.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Transactions::wound
    replace: |-
      entry.change(Phase::Pending, Phase::Aborted)
    with: |-
      entry.change(Phase::Pending, Phase::Aborted) || entry.change(Phase::Committing, Phase::Aborted)
