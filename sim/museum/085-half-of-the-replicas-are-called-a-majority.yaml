title: half of the replicas count as a majority
origin: >-
  Ongaro (2015): single-server reconfiguration in Raft could give two disjoint quorums
mechanism: >-
  A majority is computed as half, rounded up. That is correct for three or five replicas; with two or four, quorums may
  not intersect.
check: stale reads; lost writes; linearizable
campaign: storm run over the library
edits:
  - item: majority
    replace: |-
      replication / 2 + 1
    with: |-
      replication.div_ceil(2)
