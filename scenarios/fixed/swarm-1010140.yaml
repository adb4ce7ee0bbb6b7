name: "generated from seed 1010140"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1010140
cluster: { nodes: 3, replication: 3, partitions: 8, durability: none, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
keyspaces: [{ kind: linearizable, replication: 3 }, { kind: wide, replication: 3 }]
models: [keys, documents]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, swap_addresses: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 100us }, survival: random }
workload:
  clients: 3
  duration: 16s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 40/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
