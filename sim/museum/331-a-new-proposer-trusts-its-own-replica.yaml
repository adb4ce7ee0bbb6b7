title: a new proposer trusts its own replica
origin: >-
  this design: one proposer for each partition
mechanism: >-
  After a takeover, the proposer builds on its own row, although it missed the last write of its predecessor.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Base::is_own_row
    replace: |-
      is_of_this_promise && self.last_proposal
    with: |-
      (is_of_this_promise || true) && self.last_proposal
