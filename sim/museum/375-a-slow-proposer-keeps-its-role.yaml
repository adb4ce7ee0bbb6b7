title: a slow proposer keeps its role
origin: >-
  this design, before it had flow control
mechanism: >-
  A node that answers late is not down, so the healthy nodes keep forwarding the writes of its partitions to it. Those
  writes are slow or time out, although the cluster would serve them at once if that node were dead.
check: grey failure
campaign: storm fuzz swarm
edits:
  - item: SlowNodes::has
    replace: |-
      self.slow.load().contains(&node)
    with: |-
      false
