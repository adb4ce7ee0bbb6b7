title: a backup does not hold the transaction records
origin: >-
  this design: transactions
mechanism: >-
  A transaction commits between two checkpoints, and is restored in part.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Backups::needs_hold
    replace: |-
      self.context.keyspaces().internal_names().next().is_some()
    with: |-
      false
