title: a version that is refused drags the clock along
origin: >-
  hybrid logical clocks that follow a timestamp before they judge it: MongoDB's cluster time and CockroachDB's clock both got
  a limit against this
mechanism: >-
  The clock remembers the new stamp before it finds that it is too far ahead. One write to a key whose version lies in the
  future (this node's clock was set back since) is refused, rightly; but every later stamp must exceed the refused one, so
  the node refuses all writes, of any key, until its wall clock has come that far.
check: >-
  a node whose clock is in step with the others accepts writes; a write that was refused changes nothing
campaign: not known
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
