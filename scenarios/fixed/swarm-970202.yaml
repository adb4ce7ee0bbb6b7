name: "generated from seed 970202"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 970202
cluster: { nodes: 3, replication: 1, partitions: 8, durability: interval 1ms, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a flush waits before it removes the log"
  - "a merge makes many small tables"
  - "a read leaves late repairs to the next"
  - "a replica answers late"
  - "an index grows by a few rows at a time"
  - "everything is merged though nobody asked"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "the log goes on in a new segment early"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: lww, replication: 1 }, { kind: linearizable, replication: 3 }]
models: [keys, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 1ms, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 3
  duration: 18s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  remembers: true
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..1000
  coordinators: any
faults:
  - { at: 2.277609s, for: 200ms, disk_error: { node: n1, operation: sync, file: wal } }
  - { at: 2.277609s, for: 200ms, disk_error: { node: n2, operation: sync, file: wal } }
  - { at: 2.277609s, for: 200ms, disk_error: { node: n3, operation: sync, file: wal } }
  - { at: 7.407975s, for: 200ms, disk_error: { node: n1, operation: sync, file: wal } }
  - { at: 7.407975s, for: 200ms, disk_error: { node: n2, operation: sync, file: wal } }
  - { at: 7.407975s, for: 200ms, disk_error: { node: n3, operation: sync, file: wal } }
expect:
  lost_final_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
