title: a slow clock writes a sibling below the watermark
origin: a Stormglass bug in 0.1.2
mechanism: >-
  Other replicas treat the new dot as one that was deleted long ago.
check: lost writes
campaign: storm fuzz swarm
edits:
  - item: Siblings::apply
    replace: |-
      let time = time.max(promised);
    with: |-
      let time = time;
