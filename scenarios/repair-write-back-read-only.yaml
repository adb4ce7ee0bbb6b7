name: a replica that rejects all writes makes no read fail
about: >-
  After a failed sync, n2 rejects writes but still serves reads. Some writes reach only n1, because the link to n3 drops
  them. A quorum read gets such a row from n1, an older one from n2 and no response yet from the distant n3, and needs a
  second copy before it returns. n2 rejects the write-back, and n3 accepts it. A coordinator that wrote back only to
  replicas that had responded would fail the read, although two of three replicas are healthy. Cassandra 3 had such a
  bug (CASSANDRA-10726).
seed: 1
cluster: { nodes: 3, replication: 3 }
network:
  latency: { median: 1ms, p99: 5ms }
  links: [{ from: [n3], to: [n1, n2], latency: { median: 20ms, p99: 40ms } }]
workload:
  clients: 6
  duration: 12s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 70, write: 30 }
faults:
  - { at: 1s, for: 1s, disk_error: { node: n2, operation: sync, file: wal, nth: 1 } }
  - { at: 2s, for: 9s, drop: { message: replica_put, to: n3, share: 30% } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: { kind: read, is: ">= 99%" }
  converged: true
