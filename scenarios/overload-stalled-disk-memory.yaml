name: a stalled disk does not exhaust a node's memory
about: >-
  The disk of n3 stalls for nine seconds while clients write megabytes. n3 accepts requests up to its memory budget and
  rejects the rest, and the other two nodes form the quorum. A node that limited the number of requests instead of their
  bytes would accept them all and run out of memory.
seed: 4
cluster: { nodes: 3, replication: 3, partitions: 16, memory_bytes: 16MiB, memtable_bytes: 4MiB }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 40
  duration: 12s
  rate: 15/s
  keys: { count: 40, distribution: uniform }
  value_bytes: 512KiB..1MiB
  mix: { read: 20, write: 80 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 1s, for: 9s, stalled_disk: { node: n3 } }
at_least: { read: 20, write: 80 }
expect:
  memory: "<= 48MiB"
  lost_writes: 0
  stale_reads: 0
  converged: true
