title: the hybrid clock forgets the last stamp that it gave out
origin: >-
  CockroachDB and others: a wall clock that steps back must not take stamps with it
mechanism: >-
  A stamp exceeds the wall clock and the version of the key, and not the stamps that this node gave out before.
  A coordinator that holds no replica of a key goes back with its wall clock.
check: lost writes; linearizable
campaign: storm swarm
edits:
  - item: HybridClock::next
    replace: |-
      let exceed = self.last.max(floor.map_or(0, |stamp| stamp.time));
    with: |-
      let exceed = floor.map_or(0, |stamp| stamp.time);
  - item: HybridClock::next
    replace: |-
      assert!(time > self.last, "the hybrid clock went back");
      self.last = time;
    with: |-
      self.last = self.last.max(time);
