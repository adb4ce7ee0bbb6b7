title: a cancellation is not kept under its idempotency key
origin: >-
  this design: idempotency keys
mechanism: >-
  A repeat runs again, and may commit after the client was told otherwise.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: run
    replace: |-
      !reply.is_committed && !reply.is_replay
    with: |-
      !reply.is_committed && !reply.is_replay && false
