title: a replica stores over a row that it did not compare with
origin: >-
  Check-then-act races in replicas: Cassandra counters, Riak before vnode serialisation
mechanism: >-
  A replica compares stamps, and then stores on the condition that there is a row, not that it is the one it
  compared with. Of two racing writes the older one may come last.
check: lost writes; convergence; linearizable
campaign: storm run over the library
edits:
  - item: Replica::put
    replace: |-
      (Some(entry), _) => Expected::At(entry.sequence),
    with: |-
      (Some(_), _) => Expected::Present,
