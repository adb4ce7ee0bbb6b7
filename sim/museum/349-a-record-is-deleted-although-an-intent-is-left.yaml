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
      results.into_iter().collect::<Result<(), Error>>()?;
    with: |-
      drop(results);
