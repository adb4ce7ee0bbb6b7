title: a segment is named before its predecessor is synced
origin: >-
  this design: a WAL segment is synced in the background
mechanism: >-
  The name proves that the predecessor is durable. After a power loss, its torn tail passes for corruption.
check: durability by prefix
campaign: storm crashes
edits:
  - item: Rotation::finish
    replace: |-
      old.sync().await?;
    with: |-
      drop(old);
