title: the clock offset limit uses the wrong unit
origin: >-
  unit mix-ups in timestamp code (Cassandra: milliseconds where microseconds were meant)
mechanism: >-
  The limit on future timestamps is 1,000 times too large. A replica accepts timestamps minutes ahead, and each shadows
  all writes until that time.
check: availability of requests that must be rejected; lost writes
campaign: storm fuzz scenarios/clock-wrong-first-write.yaml
edits:
  - item: HybridClock::too_far_ahead
    replace: |-
      let offset = u64::try_from(max_offset.as_micros()).unwrap_or(u64::MAX);
    with: |-
      let offset = u64::try_from(max_offset.as_nanos()).unwrap_or(u64::MAX);
