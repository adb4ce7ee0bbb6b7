title: a publisher does not trim what its predecessor has appended
origin: >-
  this design: change feeds
mechanism: >-
  Those changes are still in their outboxes, and are appended again.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: publish
    replace: |-
      version == trimmed
    with: |-
      version == trimmed || true
