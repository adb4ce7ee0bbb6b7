title: a read waits for every replica
origin: >-
  The tail at scale (Dean and Barroso, 2013); gray failures: a slow replica slows every request
mechanism: >-
  A quorum read waits for all replicas instead of a quorum. One slow or down replica affects every read of its keys.
check: latency; availability
campaign: storm run over the library
edits:
  - item: ReadOperation::is_read
    replace: |-
      self.counted.is_read(|node| self.held.contains_key(&node), self.report.required)
    with: |-
      self.counted.is_read(|node| self.held.contains_key(&node), self.counted.quorum().size())
