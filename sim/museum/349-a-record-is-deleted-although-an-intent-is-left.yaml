title: a record is deleted although an intent is left
origin: >-
  this design: transactions
mechanism: >-
  The intent of a committed transaction then counts as aborted.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: finish
    replace: |-
      resolve(context, (id, status), keys).await?;
    with: |-
      drop(resolve(context, (id, status), keys).await);
