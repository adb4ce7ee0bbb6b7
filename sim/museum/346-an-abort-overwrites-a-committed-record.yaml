title: an abort overwrites a committed record
origin: >-
  this design: transactions
mechanism: >-
  The record commits between the read and the write of a request that takes its coordinator for dead.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: consult_record
    replace: |-
      records.replace(key.clone(), &read, Some(aborted.to_bytes()))
    with: |-
      records.write(key.clone(), Some(aborted.to_bytes()), None)
