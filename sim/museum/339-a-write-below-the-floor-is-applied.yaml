title: a write below the floor is applied
origin: >-
  this design: requests that apply once
mechanism: >-
  A late attempt of an answered write finds no receipt, and is applied a second time.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Receipts::status
    replace: |-
      is_replaced || is_answered || id.deadline < time
    with: |-
      is_replaced || (is_answered && false) || id.deadline < time
