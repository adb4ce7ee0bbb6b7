name: a node with a new disk is rebuilt before it serves reads
about: >-
  A replica that has lost its disk must not serve reads, because it would report every key as absent. A write that it
  acknowledged with one other node is now on a minority, and a quorum of the empty node and the node that missed the
  write would return stale data. A new disk therefore first streams every row from both other replicas, in an epoch that
  they have persisted. Viewstamped Replication Revisited (2012, section 4.3) silences a recovering replica for the same
  reason; in Cassandra the hazard is replacing a node without bootstrap.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 30
  duration: 20s
  rate: 200/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 60, write: 40 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 2s, for: 8s, isolate: { node: n3 } }
  - { at: 10s, wipe: { node: n1, down: 5ms } }
expect:
  stale_reads: 0
  lost_writes: 0
  linearizable: true
  converged: true
