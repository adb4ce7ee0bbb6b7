name: "generated from seed 832504"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 832504
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s, zones: { n1: "us/b" } }
operator: { backups: false, foreign_node: false, accepts_loss: true }
network: { latency: 1ms, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: random, nodes: [{ node: n1, latency: { median: 5ms, p99: 25ms } }] }
workload:
  clients: 8
  duration: 10s
  timeout: 1.1s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: cells
  rate: 60/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..4000
  coordinators: owners
faults:
  - { every: 3.363531s..4.719431s, from: 0s, until: 9.5s, for: 70.029ms..242.677ms, short_read: { node: any } }
  - { at: 763.322ms, for: 182.325ms..516.381ms, short_read: { node: n1, nth: 2 } }
  - { at: 4.806173s, for: 506.966ms..615.58ms, throttled_disk: { node: n1, bytes_per_second: 10000 } }
  - { at: 341.889ms, for: 77.755ms..721.334ms, short_read: { node: n1, share: 50% } }
  - { at: 8.906879s, for: 546.393ms..743.624ms, throttled_disk: { node: any, bytes_per_second: 10000 } }
  - { when: { message: client_put, from: any, to: any, count: 20 }, from: 0s, for: 142.08ms..755.423ms, short_read: { node: any, share: 20% } }
  - { at: 7.100703s, for: 696.463ms..738.445ms, throttled_disk: { node: n1, bytes_per_second: 10000 } }
  - { at: 5.594889s, for: 699.583ms..790.796ms, throttled_disk: { node: n1, bytes_per_second: 100000 } }
  - { at: 2.8603s, for: 307.06ms..666.338ms, short_read: { node: any, file: table, count: 2 } }
  - { when: { message: client_reply, from: any, to: any, count: 5 }, from: 0s, for: 48.811ms..280.503ms, short_read: { node: n1, share: 50% } }
  - { at: 7.897402s, for: 117.068ms..701.82ms, throttled_disk: { node: any, bytes_per_second: 100000 } }
  - { every: 1.252026s..3s, from: 0s, until: 10s, for: 100ms..1.152026s, metadata: transfer_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
