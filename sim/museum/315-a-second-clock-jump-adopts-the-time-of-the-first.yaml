title: a second clock jump adopts the time of the first
origin: "this design: the guarded clock"
mechanism: >-
  Each jump holds the previous wall time, even if that was being ignored. When most clocks jump and are then corrected,
  the nodes adopt the wrong time at the correction and keep it for at least the hold time. If it is ahead, values expire
  early. If it is behind, writes to existing keys are rejected.
check: no early expiry; availability after the fault has ended
campaign: ""
blind: true
edits:
  - item: GuardedClock::read
    replace: |-
      self.held = self.held.or(Some(before));
    with: |-
      self.held = Some(before);
