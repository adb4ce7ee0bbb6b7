name: power loss during WAL rotation loses nothing
about: >-
  The WAL rotates every few dozen writes here, instead of every 64 MiB. At each rotation the old segment is synced and
  sealed before the new one is created, the new one records the old one's length, and its directory entry is durable
  before any write in it is acknowledged. Power losses interrupt each of these steps. Omitting a file or directory sync
  loses a segment, or leaves one shorter than its successor records.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, wal_segment_bytes: 8192 }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 5ms, p99: 20ms }, survival: random }
workload:
  clients: 8
  duration: 45s
  rate: 150/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 35, write: 65 }
  value_bytes: 100..2000
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 3s..4s, until: 44s, crash: { node: all, power: lost, down: 20ms..100ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 40%"
  converged: true
at_least: { torn_tails: 5 }
