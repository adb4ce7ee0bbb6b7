title: a node whose clock was set back is gone for good
origin: >-
  our own design: nodes know who is there
mechanism: >-
  A life that began later by the clock speaks for a node. After its clock was set back its new life is not believed.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: Gone::set
    replace: |-
      gone.retain(|node| !heard.contains_key(node));
    with: |-
      gone.retain(|node| node.0 > 0);
  - item: Life::renew
    replace: |-
      let later_micros = 1_000_000 << self.renewed.min(40);
    with: |-
      let later_micros = 1 + u64::from(self.renewed.min(1));
