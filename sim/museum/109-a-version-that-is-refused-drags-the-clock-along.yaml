title: a rejected version advances the clock
origin: >-
  hybrid logical clocks that follow a timestamp before validating it: MongoDB's cluster time and CockroachDB's clock
  both got a limit against this
mechanism: >-
  The clock records a new timestamp before checking that it is too far ahead. A write to a key with a future version
  (the node's clock has stepped back) is correctly rejected. But later timestamps must exceed the rejected one, so the
  node rejects all writes until its wall clock catches up.
check: a node whose clock agrees with the others accepts writes; a rejected write changes nothing
campaign: storm fuzz scenarios/clock-rejected-future-version.yaml
edits:
  - item: HybridClock::next
    replace: |-
      let stamp = Stamp { time, node: self.node };
    with: |-
      self.last = time;
      let stamp = Stamp { time, node: self.node };
  - item: HybridClock::next
    replace: |-
      assert!(time > self.last, "the hybrid clock went back");
      self.last = time;
    with: ""
  - item: HybridClock::forget_future
    replace: |-
      self.last = 0;
    with: ""
