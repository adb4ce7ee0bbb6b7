title: a backup without a hold meets the first transaction
origin: >-
  this design: transactions
mechanism: >-
  The backup began when no hold was needed. The cluster's first transaction commits between two checkpoints, and is restored in part.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Backups::require_hold
    replace: |-
      was_held || !self.needs_hold()
    with: |-
      was_held || true
