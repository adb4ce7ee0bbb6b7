name: "scans while data moves between data centres"
about: >-
  Scans run while partitions move between data centres, and slightly fewer than 95% of them succeed.
seed: 43
cluster: { nodes: 6, replication: 3, partitions: 32, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, metadata: true, buggify: false, zones: { n1: "eu/a", n2: "eu/b", n3: "us/a", n4: "us/b", n5: "ap/a", n6: "ap/b" } }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0%, duplicate: 0%, links: [{ from: [n5, n6], to: [n1, n2], latency: { median: 40ms, p99: 60ms } }, { from: [n5, n6], to: [n3, n4], latency: { median: 40ms, p99: 60ms } }, { from: [n1, n2], to: [n5, n6], latency: { median: 40ms, p99: 60ms } }, { from: [n1, n2], to: [n3, n4], latency: { median: 40ms, p99: 60ms } }, { from: [n3, n4], to: [n5, n6], latency: { median: 40ms, p99: 60ms } }, { from: [n3, n4], to: [n1, n2], latency: { median: 40ms, p99: 60ms } }] }
disk: { latency: { median: 80us, p99: 2ms }, survival: random }
workload:
  clients: 6
  duration: 40s
  timeout: 5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  read_by: scan
  rate: 60/s
  keys: { count: 300, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 10s, for: 20s, metadata: rebalance }
expect:
  availability: [{ kind: read, during: 2s..9s, is: ">= 95%" }, { kind: read, during: 10s..30s, is: ">= 95%" }]
at_least: { read: 100, write: 100, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
