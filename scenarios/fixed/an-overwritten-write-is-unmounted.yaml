name: "generated from seed 10611551"
about: >-
  A delete replaces a value just before its only disk is unmounted. The tombstone returns, so nothing is lost.
seed: 10611551
generated: true
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 400ms }
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true }
network: { latency: { median: 1ms, p99: 50ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 500us, p99: 2.5ms }, survival: random }
workload:
  clients: 1
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  rate: 200/s
  keys: { count: 7, distribution: uniform }
  mix: { read: 50, write: 50, delete: 40 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { when: { node: any, operation: sync_dir, count: 1 }, from: 251.647ms, for: 300.08ms, full_disk: { node: any, room_bytes: 0 } }
  - { when: { node: any, operation: read, count: 1 }, from: 614.199ms, for: 360.56ms, directory_error: { node: any, operation: sync_dir, nth: 3 } }
  - { at: 56.667ms, for: 465.7ms, disk_error: { node: n2, operation: sync, file: table } }
  - { when: { message: replica_reply, from: any, to: any, count: 1 }, from: 176.606ms, for: 432.542ms, misdirected_read: { node: n3, file: table } }
  - { at: 251.068ms, for: 276.646ms, unmount: { node: any } }
  - { at: 862.027ms, for: 505.971ms, short_read: { node: n1, file: wal } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
