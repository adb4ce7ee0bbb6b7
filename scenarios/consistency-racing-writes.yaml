name: writes that race for one key leave the newest on every replica
about: >-
  Each of three keys gets fifty writes a second through all nodes, with reordered frames and group commit, so a replica
  handles concurrent writes to one key. Comparing timestamps and then storing is not enough, because both writes may
  have compared against the same old row. The store must be conditional on the row being unchanged. Otherwise the older
  write may land last, and an acknowledged write is lost.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 2ms, p99: 40ms } }
disk: { latency: { median: 10ms, p99: 50ms } }
workload:
  clients: 12
  duration: 10s
  rate: 300/s
  keys: { count: 3, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 95%"
  converged: true
