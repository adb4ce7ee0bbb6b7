name: a rejected write-back does not count as stored
about: >-
  After a failed sync, n2 rejects writes but still serves reads, and many later writes reach only one replica. A quorum
  read that finds such a version, and an older one on n2, must write the newer one to a second replica before returning
  it. n2 rejects the write-back. A coordinator that counted responses instead of stored copies would return a version
  that the next read, from n2 and the third replica, misses. MongoDB 2.4 counted errors as acknowledgements in this way
  (Jepsen, 2013). Write-backs to the other replicas are delayed, so that the rejection arrives first.
seed: 1
cluster: { nodes: 3, replication: 3 }
workload:
  clients: 12
  duration: 12s
  rate: 300/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 60, write: 40 }
faults:
  - { at: 1s, for: 1s, disk_error: { node: n2, operation: sync, file: wal, nth: 1 } }
  - { at: 2s, for: 9s, drop: { message: replica_put, share: 30% } }
  - { at: 2s, for: 9s, delay: { message: write_back, to: [n1, n3], latency: 100ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
