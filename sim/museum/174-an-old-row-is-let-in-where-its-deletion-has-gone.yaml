title: an old row is accepted after its tombstone was purged
origin: >-
  this design: anti-entropy repair and tombstone GC
mechanism: >-
  A long-delayed write-back finds neither a newer row nor a tombstone, and is stored.
check: resurrections
campaign: storm fuzz scenarios/tombstone-delayed-write.yaml
edits:
  - item: Replica::take_distinct
    replace: |-
      if !fills && self.watermarks.above(of, time).is_some_and(|floor| time < floor.closed)
    with: |-
      if !fills && self.watermarks.above(of, time).is_some_and(|floor| floor.closed == 1)
  - item: Replica::put
    replace: |-
      if expected == Expected::Absent && stamp.time < floor.closed
    with: |-
      if expected == Expected::Absent && stamp.time < 1
