name: a reply that arrives during a write-back is not returned
about: >-
  New versions are slow to reach all replicas but one. While a quorum read writes back the newest version that it found,
  a late response often brings an even newer one. The write-back confirms only the older of the two, so only that one
  may be returned: the next read could miss the newer one.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 30ms } }
workload:
  clients: 16
  duration: 20s
  rate: 400/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 70, write: 30 }
faults:
  - { at: 0s, for: 18s, delay: { message: replica_put, latency: 60ms, share: 60% } }
  - { at: 0s, for: 18s, delay: { message: replica_get, latency: 8ms, share: 40% } }
expect: { lost_writes: 0, stale_reads: 0, monotonic_reads: 0, linearizable: true, converged: true }
