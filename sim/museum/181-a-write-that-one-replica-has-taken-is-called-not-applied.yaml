title: a write stored by one replica is reported as not applied
origin: >-
  this design: concurrent writes are kept as siblings
mechanism: >-
  The first replica has created and stored the new row. When all others reject it, the client is told that it was not
  applied.
check: phantom reads
campaign: storm fuzz swarm
edits:
  - item: Shared::store
    replace: |-
      let mut tries_before = u32::from(keeps_siblings);
    with: |-
      let mut tries_before = 0 * u32::from(keeps_siblings);
