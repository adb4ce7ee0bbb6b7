name: "generated from seed 11600651"
about: >-
  A write that had waited for other transactions all its time blamed a replica, which had no time left to answer.
seed: 11600651
generated: true
cluster: { nodes: 2, replication: 2, partitions: 2, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 65536, memtable_bytes: 16384, memory_bytes: 65536, compaction: mixed, buggify: false, gc_grace: 2s }
models: [documents]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 25ms }, survival: random }
workload:
  clients: 2
  duration: 3s
  timeout: 1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 4/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.328767s, for: 321.16ms, directory_error: { node: n2, operation: sync_dir, nth: 4 } }
  - { at: 1.615664s, for: 232.55ms, stalled_disk: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
