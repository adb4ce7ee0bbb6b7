title: a replica overwrites a row that it did not compare with
origin: >-
  Check-then-act races in replicas: Cassandra counters, Riak before vnode serialisation
mechanism: >-
  A replica compares timestamps, then stores on the condition that a row exists, not that it is the same row. Of two
  racing writes, the older can be stored last.
check: lost writes; convergence; linearizable
campaign: storm run over the library
edits:
  - item: Replica::put
    replace: |-
      (Some(entry), _) => Expected::At(entry.sequence),
    with: |-
      (Some(_), _) => Expected::Present,
