title: a node does not notice that its own clock is ahead
origin: Cassandra and Riak under clock skew (Jepsen, 2013 to 2015)
mechanism: >-
  The difference of two clocks is taken as theirs minus ours and cut off at zero, so a node sees that it is
  behind and never that it is ahead.
check: availability of what must be refused; linearizable
campaign: storm run over the library
edits:
  - item: ClockWatch::hear
    replace: |-
      let certain = theirs.micros.abs_diff(ours.micros).saturating_sub(error);
    with: |-
      let certain = theirs.micros.saturating_sub(ours.micros).saturating_sub(error);
