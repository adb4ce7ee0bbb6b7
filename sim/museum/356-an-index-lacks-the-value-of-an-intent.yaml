title: an index lacks the value of an intent
origin: >-
  this design: transactions
mechanism: >-
  A query misses a document whose transaction has been acknowledged.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: ReadRow::images
    replace: |-
      .map(|staged| &staged.value)
    with: |-
      .map(|staged| &staged.value).filter(|_| false)
