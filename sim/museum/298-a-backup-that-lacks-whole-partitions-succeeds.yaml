title: a backup that lacks whole partitions succeeds
origin: a Stormglass bug in 0.1.2
mechanism: >-
  With --without, a backup counts as complete although no replica of some partitions is in it.
check: backup
campaign: storm fuzz swarm
edits:
  - item: Manifest::defect
    replace: |-
      self.coverage.iter().find(|coverage| !coverage.missing_partitions.is_empty()).map(ToString::to_string)
    with: |-
      self.coverage.iter().find(|coverage| coverage.replication == 0).map(ToString::to_string)
