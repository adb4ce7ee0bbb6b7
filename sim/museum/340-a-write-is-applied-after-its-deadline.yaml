title: a write is applied after its deadline
origin: >-
  this design: requests that apply once
mechanism: >-
  A late attempt arrives after its ledger was removed, and is applied a second time.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Receipts::status
    replace: |-
      is_replaced || is_answered || id.deadline < time
    with: |-
      is_replaced || is_answered
