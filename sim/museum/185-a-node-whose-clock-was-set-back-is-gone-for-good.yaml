title: a node whose clock stepped back stays marked as down
origin: >-
  this design: the failure detector
mechanism: >-
  Incarnations are ordered by wall clock. After a node's clock steps back, its new incarnation is ignored.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: DownNodes::set
    replace: |-
      gone.retain(|node| !heard.contains_key(node));
    with: |-
      gone.retain(|node| node.0 > 0);
  - item: Life::renew
    replace: |-
      let later_micros = 1_000_000 << self.renewed.min(40);
    with: |-
      let later_micros = 1 + u64::from(self.renewed.min(1));
