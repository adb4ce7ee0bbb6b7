title: a corrupt block is never rebuilt
origin: a Stormglass bug in 161a69c
mechanism: >-
  Bit rot is logged and quarantined, and stays. A later rebuild cannot read the replica.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: keep_healing
    replace: |-
      heal(&shared, false).await;
    with: |-
      observe(&shared).is_empty();
