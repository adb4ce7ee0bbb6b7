title: a read of several keys does not compare its rounds
origin: >-
  this design: transactions
mechanism: >-
  It sees a transaction on one key and not on another.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: read
    replace: |-
      now.version == before.version
    with: |-
      now.version == before.version || true
