title: a cached row holds the frame that it arrived in
origin: this design, before 0.1.3
mechanism: >-
  The value is a slice of a received message, which stays in the receive budget for as long as the row is cached.
check: invariant
campaign: storm fuzz swarm
edits:
  - item: ReadRow::detached
    replace: |-
      Self::decode(Bytes::copy_from_slice(&self.stored)).unwrap_or(self)
    with: |-
      self
