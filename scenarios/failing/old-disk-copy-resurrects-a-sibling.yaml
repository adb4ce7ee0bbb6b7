name: "an old copy of a disk brings no deleted sibling back"
about: >-
  A node returns with an old copy of its disk and coordinates two removals from one cart. The second is acknowledged, and later undone.
seed: 31
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, metadata: true, buggify: true }
network: { latency: { median: 200us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 2ms }, survival: random }
workload:
  clients: 6
  duration: 70s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 100/s
  keys: { count: 900, distribution: uniform }
  mix: { read: 40, write: 20, delete: 40 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 21s, crash: { node: n1, power: lost, down: 100ms } }
  - { at: 1m, restore_backup: { node: n1, taken: 20s, down: 100ms } }
expect:
  lost_writes: 0
  resurrections: 0
at_least: { read: 100, write: 100, delete: 100, torn_tails: 0, interrupted_recoveries: 0 }
