title: a backup without a hold meets the first transaction
origin: >-
  this design: transactions
mechanism: >-
  The cluster's first transaction begins no epoch, so the backup goes on. The transaction commits between two checkpoints, and is restored in part.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: Metadata::enable_transactions
    replace: |-
      self.next_epoch();
    with: |-
      self.refresh_caches();
