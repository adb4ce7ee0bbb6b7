title: the limit of clock offsets is taken in nanoseconds
origin: >-
  unit mix-ups in timestamp code (Cassandra: milliseconds where microseconds were meant)
mechanism: >-
  How far a stamp may lie ahead is computed a thousand times too large, so a replica takes stamps from minutes
  in the future, and each hides every write until its time has come.
check: availability of what must be refused; lost writes
campaign: storm run over the library
edits:
  - item: HybridClock::too_far_ahead
    replace: |-
      let offset = u64::try_from(max_offset.as_micros()).unwrap_or(u64::MAX);
    with: |-
      let offset = u64::try_from(max_offset.as_nanos()).unwrap_or(u64::MAX);
