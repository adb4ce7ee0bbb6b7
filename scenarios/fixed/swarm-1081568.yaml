name: "generated from seed 1081568"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1081568
cluster: { nodes: 3, replication: 3, partitions: 16, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s, zones: { n1: "eu/b", n2: "eu/a", n3: "eu/a" } }
models: [keys, documents]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 800us }, survival: nothing }
workload:
  clients: 1
  duration: 18s
  timeout: 1.1s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: cells
  remembers: true
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..4000
  coordinators: owners
faults:
  - { every: 2.241458s..3.601655s, from: 0s, until: 9.5s, for: 10.487ms..478.245ms, slow_link: { from: [n3, n1], to: [n2], latency: { median: 100ms, p99: 100ms } } }
  - { at: 2.264715s, for: 103.954ms..1.580463s, slow_link: { from: [n2, n3], to: [c0], latency: { median: 10ms, p99: 50ms } } }
  - { every: 1.760029s..1.97586s, from: 0s, until: 9.5s, for: 434.149ms..1.249005s, slow_link: { from: [n3], to: [c0], latency: { median: 10ms, p99: 10ms } } }
  - { at: 3.03298s, for: 604.071ms..1.177789s, slow_link: { from: [n2], to: [n3], latency: { median: 10ms, p99: 100ms } } }
  - { when: { message: replica_reply, from: any, to: any, count: 20 }, from: 0s, for: 302.787ms..362.958ms, unmount: { node: n3 } }
  - { at: 3.680853s, for: 540.745ms..1.202074s, slow_link: { from: [n3], to: [n2, n1], latency: { median: 100ms, p99: 100ms } } }
  - { every: 1.553234s..3s, from: 0s, until: 10s, for: 100ms..1.453234s, metadata: isolate_leader }
  - { every: 1.330749s..3s, from: 0s, until: 10s, for: 100ms..1.230749s, metadata: pause_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
