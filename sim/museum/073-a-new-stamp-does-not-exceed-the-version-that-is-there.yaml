title: a new timestamp does not exceed the stored version
origin: >-
  hybrid logical clocks (Kulkarni and others, 2014) without their receive rule; Cassandra under clock skew
  (Jepsen, 2013)
mechanism: >-
  The coordinator does not advance its clock past the key's current version. After the wall clock steps back, a later
  write gets an earlier timestamp and is shadowed immediately.
check: lost writes; linearizable
campaign: storm run over the library
edits:
  - item: HybridClock::next
    replace: |-
      let exceed = self.last.max(floor.map_or(0, |stamp| stamp.time));
    with: |-
      let exceed = self.last;
