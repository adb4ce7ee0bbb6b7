title: a corrupt block is never rebuilt
origin: a Stormglass bug in 0.1.2
mechanism: >-
  Bit rot is logged and quarantined, and stays. A later rebuild cannot read the replica.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: SelfHealing::step
    replace: |-
      self.0.heal(false).await;
    with: |-
      self.0.observe();
