title: the hybrid logical clock forgets its last timestamp
origin: >-
  CockroachDB and others: a wall clock that steps back must not take stamps with it
mechanism: >-
  A timestamp exceeds the wall clock and the key's version, but not the node's earlier timestamps. A coordinator without
  a replica of the key follows its wall clock backwards.
check: lost writes; linearizable
campaign: storm fuzz scenarios/clock-order-steps-back.yaml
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
