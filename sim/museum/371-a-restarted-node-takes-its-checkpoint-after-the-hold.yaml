title: a restarted node takes its checkpoint after the hold
origin: >-
  this design: transactions
mechanism: >-
  The others still report their checkpoints, so its later one joins the backup with parts of later transactions.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: HoldState::merge
    replace: |-
      self.holds.entry(*node).or_insert(*hold) == hold
    with: |-
      self.holds.entry(*node).or_insert(*hold) == hold || true
