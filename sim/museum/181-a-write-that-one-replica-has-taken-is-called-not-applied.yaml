title: a write that one replica has taken is called not applied
origin: >-
  our own design: values that were written without knowing of each other are kept
mechanism: >-
  The first replica has made and stored the new row. When all others refuse it the client is told that nothing has
  happened.
check: phantom reads
campaign: storm fuzz swarm
edits:
  - item: Shared::store
    replace: |-
      let mut tries_before = u32::from(keeps_siblings);
    with: |-
      let mut tries_before = 0 * u32::from(keeps_siblings);
