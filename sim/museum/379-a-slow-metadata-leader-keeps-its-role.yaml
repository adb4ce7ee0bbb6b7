title: a slow metadata leader keeps its role
origin: >-
  this design, before it had flow control
mechanism: >-
  The heartbeats of a slow leader still arrive, so no follower starts an election, and the leader does not resign.
  Metadata requests through the healthy nodes are slow or time out for as long as it stays slow.
check: grey failure
campaign: storm fuzz swarm
edits:
  - item: SlowNodeDetector::step
    replace: |-
      self.resign(&reporters).await;
    with: ""
  - item: SlowNodeDetector::depose_slow_leader
    replace: |-
      group.depose(leader);
    with: ""
