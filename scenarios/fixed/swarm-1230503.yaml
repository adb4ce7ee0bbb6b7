name: "generated from seed 1230503"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1230503
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s, zones: { n1: "eu/b", n3: "us/b" } }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 5ms }, loss: 1%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 200us }, survival: random, nodes: [{ node: n1, latency: { median: 5ms, p99: 50ms } }, { node: n2, latency: 5ms }] }
workload:
  clients: 2
  duration: 18s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 10, delete: 0 }
  value_bytes: 16..4000
  coordinators: owners
faults:
  - { at: 1.926322s, for: 226.703ms..1.337033s, misdirected_read: { node: any } }
  - { at: 7.537537s, for: 670.904ms..1.470962s, misdirected_read: { node: any, file: table } }
  - { at: 2.145452s, for: 55.814ms..289.47ms, misdirected_read: { node: n1 } }
  - { at: 1.637347s, for: 1.089489s..1.298203s, slow_disk: { node: n3, by: 30 } }
  - { at: 4.766548s, for: 252.825ms..1.58609s, misdirected_read: { node: n1, share: 5% } }
  - { when: { message: client_reply, from: any, to: any, count: 1 }, from: 9.35946s, for: 557.367ms..1.030942s, slow_disk: { node: any, by: 2 } }
  - { every: 1.717394s..4.407877s, from: 0s, until: 9.5s, for: 315.767ms..808.521ms, slow_disk: { node: any, by: 30 } }
  - { when: { node: any, operation: rename, count: 2 }, from: 5.339005s, for: 751.69ms..1.5789s, misdirected_read: { node: n1, file: table, count: 6 } }
  - { at: 5.154485s, for: 1.530902s..1.55436s, misdirected_read: { node: any, nth: 1 } }
  - { every: 1.054548s..3s, from: 0s, until: 10s, for: 100ms..954.548ms, metadata: crash_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
