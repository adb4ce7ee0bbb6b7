title: a commit overwrites an aborted record
origin: >-
  this design: transactions
mechanism: >-
  Some intents have been removed by then, so the transaction is applied in part.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Attempt::commit
    replace: |-
      Some(Condition::Version(pending))
    with: |-
      Some(Condition::Version(pending)).filter(|_| false)
