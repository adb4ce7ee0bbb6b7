title: a few skewed clocks count as a majority
origin: CockroachDB, issue 16351 and others (nodes that counted only some of the others found their own clock wrong, and stopped)
mechanism: >-
  A node stops coordinating writes when its clock differs from a majority of its peers. The majority is computed from
  the replication factor, but clocks are sampled from all nodes. With five nodes and three replicas, two skewed clocks
  stop the three correct nodes as well, and no write is accepted. The counts agree when nodes equal replicas.
check: a node whose clock agrees with most others accepts writes
campaign: storm fuzz scenarios/clock-skewed-minority.yaml
edits:
  - item: Coordinator::new
    replace: |-
      let watch = ClockWatch::new(placement.members().len().saturating_sub(1), max_clock_offset);
    with: |-
      let watch = ClockWatch::new(placement.replication().saturating_sub(1), max_clock_offset);
  - item: Coordinator::in_epoch_of
    replace: |-
      placement.members().len() - 1
    with: |-
      placement.replication() - 1
