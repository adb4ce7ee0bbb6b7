title: a rebuild keeps purged siblings
origin: a Stormglass bug in 0.1.2
mechanism: >-
  An old copy of a disk keeps siblings below the GC watermark that its sources have deleted.
check: resurrections
campaign: storm fuzz swarm
edits:
  - item: Siblings::without_purged
    replace: |-
      kept.values.retain(|dot, _| dot.1 >= closed || complete.is_some_and(|row| row.values.contains_key(dot)));
    with: |-
      kept.values.retain(|dot, _| dot.1 >= closed.min(1) || complete.is_some_and(|row| row.values.contains_key(dot)));
