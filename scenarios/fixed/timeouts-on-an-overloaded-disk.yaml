name: timeouts among shed writes are no outage
about: >-
  A slow disk with tiny WAL segments stores 12 writes a second, and sheds the rest. With large segments nothing is shed.
seed: 306838
generated: true
cluster: { nodes: 4, replication: 2, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s, zones: { n1: "us/a", n2: "us/a", n3: "eu/a", n4: "us/b" } }
models: [documents, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: random, nodes: [{ node: n1, latency: { median: 20ms, p99: 40ms } }, { node: n3, latency: 20ms }] }
workload:
  clients: 6
  duration: 18s
  timeout: 1.1s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: documents
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 50, delete: 0 }
  value_bytes: 16..4000
  coordinators: any
faults:
  - { at: 6.677815s, for: 260.715ms..2.71442s, partition_one_way: { from: [n4, n2], to: [n1] } }
  - { every: 1.468934s..4.634681s, from: 0s, until: 9.5s, crash: { node: any, power: kept, down: 1.819222s..1.932864s } }
  - { at: 7.720903s, for: 737.078ms..3.776764s, drop: { message: write_back, from: [n4], nth: 1 } }
  - { every: 1.019155s..3s, from: 0s, until: 10s, for: 100ms..919.155ms, metadata: rebalance }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
