name: a new disk is not rebuilt from a lagging replica alone
about: >-
  n3 misses writes that n1 and n2 acknowledge, and its hints are dropped. Then n1 loses its disk, and for a
  while can stream only from n3. One source of two does not intersect every majority, so n1 must not serve yet: together
  with n3 it would form a quorum without those writes. Cassandra bootstrapped from one replica until CASSANDRA-2434.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 16s
  rate: 100/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 60, write: 40 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 1s, for: 11s, drop: { message: replica_hints, to: n3 } }
  - { at: 1s, for: 4s, drop: { message: replica_put, to: n3 } }
  - { at: 5s, wipe: { node: n1, down: 5ms } }
  - { at: 5s, for: 7s, drop: { message: replica_fill, from: n1, to: n2 } }
expect: { stale_reads: 0, lost_writes: 0, linearizable: true, converged: true }
