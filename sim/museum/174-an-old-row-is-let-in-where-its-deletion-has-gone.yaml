title: an old row is let in where its deletion has gone
origin: >-
  our own design: repair, and how deletions leave the disk
mechanism: >-
  A write-back that was long on its way finds neither a newer row nor a deletion, and is stored.
check: resurrections
campaign: storm fuzz scenarios/a-deletion-that-has-left-every-disk-is-not-undone.yaml
edits:
  - item: Replica::take
    replace: |-
      if !fills && self.floors.above(of, time).is_some_and(|floor| time < floor.closed) {
          continue;
      }
    with: |-
      if !fills && self.floors.above(of, time).is_some_and(|floor| floor.closed == 1) {
          continue;
      }
  - item: Replica::put
    replace: |-
      if expected == Expected::Absent && stamp.time < floor.closed
    with: |-
      if expected == Expected::Absent && stamp.time < 1
