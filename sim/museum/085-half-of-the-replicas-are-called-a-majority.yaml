title: half of the replicas are called a majority
origin: >-
  Ongaro (2015): single-server reconfiguration in Raft could give two disjoint quorums
mechanism: >-
  A majority is computed as half, rounded up. With three or five replicas that is right; with two or four, two
  quorums need not meet.
check: stale reads; lost writes; linearizable
campaign: storm run over the library
edits:
  - item: majority
    replace: |-
      replication / 2 + 1
    with: |-
      replication.div_ceil(2)
