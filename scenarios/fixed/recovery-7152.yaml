name: "recovery makes durable what a kill left in the page cache"
about: >-
  A killed process leaves unsynced bytes in the page cache. The next process recovers and serves them, and
  opens a new WAL segment that records the old one's length. Unless it syncs the old segment first, a power
  loss soon afterwards loses data that readers have seen and leaves an inconsistent WAL. Here kills and power
  losses alternate, on disks with slow syncs.
seed: 7152
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 8ms, p99: 50ms }, survival: random }
workload:
  clients: 8
  duration: 60s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 300/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 45, write: 55, delete: 0 }
  value_bytes: 1000..4000
  coordinators: any
faults:
  - { every: 4s..7s, from: 0s, until: 59s, crash: { node: all, power: kept, down: 5ms..20ms } }
  - { every: 2s..3s, from: 0s, until: 59s, crash: { node: all, power: lost, down: 5ms..20ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  availability: [{ is: ">= 30%" }]
at_least: { read: 100, write: 100, delete: 0, torn_tails: 6, interrupted_recoveries: 0 }
