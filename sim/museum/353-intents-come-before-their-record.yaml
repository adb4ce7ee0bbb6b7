title: intents come before their record
origin: >-
  this design: transactions
mechanism: >-
  A request that finds no record removes an intent, and the transaction commits all the same.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Attempt::create_record
    replace: |-
      let record = Record::new(Phase::Pending, keys.collect()).to_bytes();
    with: |-
      let record = Record::new(Phase::Unknown, keys.collect()).to_bytes();
