title: timestamps come from a coarse clock
origin: >-
  Cassandra clients with timestamps in milliseconds: two writes one after the other were ordered wrongly
mechanism: >-
  The wall clock is read in 4 ms ticks. Of two writes through different coordinators within one tick, the later can lose
  even with synchronized clocks.
check: lost writes; linearizable
campaign: storm fuzz scenarios/clock-order-true-clocks.yaml
edits:
  - item: HybridClock::next
    replace: |-
      let least = Stamp::time_of_wall(wall.micros).max(exceed.saturating_add(1));
    with: |-
      let least = Stamp::time_of_wall(wall.micros / 4_000 * 4_000).max(exceed.saturating_add(1));
