title: a row does not inherit receipts
origin: >-
  this design: requests that apply once
mechanism: >-
  A later write removes the receipt of an unanswered one, which is then sent again and applied twice.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: decide
    replace: |-
      let mut receipts = Receipts::of(newest.row);
    with: |-
      let mut receipts = Receipts::of(None);
