name: "generated from seed 1031948"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1031948
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "a replica is asked twice"
  - "an opening waits between its log and its manifest"
  - "replicas are asked in another order"
  - "the cache forgets everything"
models: [keys, documents, cells]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 1%, duplicate: 1% }
disk: { latency: { median: 20us, p99: 40us }, survival: random }
workload:
  clients: 6
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  remembers: true
  rate: 50/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..16
  coordinators: owners
faults:
  - { at: 4.798612s, for: 255.555ms..721.257ms, drip: { from: [n3, n1], to: [n2], every: 1ms } }
  - { at: 5.562259s, for: 142.535ms..579.157ms, full_disk: { node: n1, room_bytes: 0 } }
  - { at: 3.130958s, for: 121.958ms..492.931ms, drip: { from: [n2], to: [n3], every: 10ms } }
  - { at: 2.252587s, for: 157.447ms..690.552ms, full_disk: { node: n1, room_bytes: 0 } }
  - { at: 4.342887s, for: 174.614ms..824.11ms, full_disk: { node: n1, room_bytes: 1000 } }
  - { when: { node: any, operation: rename, count: 1 }, from: 403.545ms, for: 43.21ms..257.5ms, drip: { from: [n1, n2], to: [n3], every: 10ms } }
  - { at: 1.563623s, for: 202.429ms..367.297ms, throttled_disk: { node: n1, bytes_per_second: 1000000 } }
  - { at: 4.691055s, for: 304.689ms..484.979ms, drip: { from: [n2, n1], to: [n3], every: 1ms } }
  - { at: 2.080037s, bit_rot: { node: n3, file: table, bytes: 1 } }
  - { at: 1.612261s, for: 395.012ms..550.05ms, full_disk: { node: n3, room_bytes: 1000 } }
  - { every: 1.960521s..3s, from: 0s, until: 10s, for: 100ms..1.860521s, metadata: rebalance }
  - { every: 1.258443s..3s, from: 0s, until: 10s, for: 100ms..1.158443s, metadata: transfer_leader }
  - { every: 1.223415s..3s, from: 0s, until: 10s, for: 100ms..1.123415s, metadata: crash_leader }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
