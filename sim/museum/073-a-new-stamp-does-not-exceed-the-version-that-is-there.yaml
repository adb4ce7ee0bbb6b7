title: a new stamp does not exceed the version that is there
origin: >-
  hybrid logical clocks (Kulkarni and others, 2014) without their receive rule; Cassandra under clock skew
  (Jepsen, 2013)
mechanism: >-
  The clock that stamps a write is not advanced by the version that the coordinator has seen of the key. After
  the wall clock was set back, a write that comes later is stamped earlier, and is hidden at once.
check: lost writes; linearizable
campaign: storm run over the library
edits:
  - item: HybridClock::next
    replace: |-
      let exceed = self.last.max(floor.map_or(0, |stamp| stamp.time));
    with: |-
      let exceed = self.last;
