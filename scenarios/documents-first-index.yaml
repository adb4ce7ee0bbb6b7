name: documents written while the first index is built are indexed
about: >-
  A keyspace without indexes repeatedly gets three at once and drops them again, while clients write documents. A write
  that started before any index existed may be stored after the build has finished. It must detect this and add its
  index entries.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 8s
  rate: 200/s
  target: documents
  keys: { count: 12, distribution: uniform }
  mix: { read: 20, write: 70, delete: 10 }
  consistency: { read: quorum, write: quorum }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
