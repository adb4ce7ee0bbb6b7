title: an idempotency key is only looked up at the start
origin: >-
  this design: idempotency keys
mechanism: >-
  A repeat begins before the first attempt has committed, and both are applied.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Idempotency::remember
    replace: |-
      requirements: vec![Requirement::Absent]
    with: |-
      requirements: Vec::new()
