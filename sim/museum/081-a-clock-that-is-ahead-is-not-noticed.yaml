title: a node does not notice that its own clock is ahead
origin: Cassandra and Riak under clock skew (Jepsen, 2013 to 2015)
mechanism: >-
  The clock offset is computed as theirs minus ours and saturates at zero, so a node detects that it is behind but never
  that it is ahead.
check: availability of requests that must be rejected; linearizable
campaign: storm run over the library
edits:
  - item: ClockWatch::hear
    replace: |-
      let certain = theirs.micros.abs_diff(ours.micros).saturating_sub(error);
    with: |-
      let certain = theirs.micros.saturating_sub(ours.micros).saturating_sub(error);
