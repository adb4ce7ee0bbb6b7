title: a read waits for every replica
origin: >-
  The tail at scale (Dean and Barroso, 2013); gray failures: a slow replica slows everybody
mechanism: >-
  A quorum read decides when all replicas have answered, where a quorum of them would do. One that is slow or
  down costs every read of its keys.
check: latency; availability
campaign: storm run over the library
edits:
  - item: ReadOperation::is_read
    replace: |-
      self.counted.is_read(|node| self.held.contains_key(&node), self.report.required)
    with: |-
      self.counted.is_read(|node| self.held.contains_key(&node), self.counted.quorum().size())
