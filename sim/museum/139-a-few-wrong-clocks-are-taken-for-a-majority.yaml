title: a few wrong clocks are taken for a majority
origin: CockroachDB, issue 16351 and others (nodes that counted only some of the others found their own clock wrong, and stopped)
mechanism: >-
  A node stops coordinating writes when its clock differs from those of a majority of its peers. The majority is reckoned of the other
  replicas of a key, but clocks are heard of all nodes. With five nodes and three replicas two wrong clocks are enough to stop the three
  nodes whose clocks are right, and the two stop rightly: no write is accepted anywhere, though a majority is in step. In a cluster of as
  many nodes as replicas the two counts are the same.
check: a node whose clock is in step with most others accepts writes
campaign: storm fuzz
edits:
  - item: Coordinator::new
    replace: |-
      let watch = ClockWatch::new(placement.members().len().saturating_sub(1), max_clock_offset);
    with: |-
      let watch = ClockWatch::new(placement.replication().saturating_sub(1), max_clock_offset);
