title: a write with siblings is called not applied although a replica has stored its value
origin: >-
  our own design: not applied means that nobody has the write, and nobody will
mechanism: >-
  The first replica puts the new value into its row before the others are asked. When too many of these are known to be gone,
  the client is told that nothing was applied. The value turns up all the same, and stands there twice if the client has
  tried again.
check: refused write appears
campaign: storm fuzz scenarios/a-thing-that-was-refused-is-in-no-cart.yaml
edits:
  - item: Shared::store
    replace: |-
      let mut tries_before = u32::from(keeps_siblings);
    with: |-
      let mut tries_before = 0;
