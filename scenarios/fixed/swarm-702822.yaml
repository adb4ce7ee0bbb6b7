name: "what seed 702822 draws"
about: >-
  Cluster, workload and faults are drawn from the seed; what is expected follows from levels, damage and
  clocks.
seed: 702822
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m, zones: { n1: "eu/b", n2: "eu/a", n4: "eu/a", n5: "us/a" } }
keyspaces: [{ kind: document, replication: 3 }]
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: 500us, loss: 0%, duplicate: 1% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: random }
workload:
  clients: 6
  duration: 10s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  read_by: scan
  remembers: true
  read_all_one_in: 4
  rate: 50/s
  keys: { count: 32, distribution: { zipf: 0.99 } }
  mix: { read: 90, write: 80, delete: 20 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 170.833ms, for: 409.324ms..2.72009s, stalled_disk: { node: any } }
  - { at: 8.4336s, for: 588.25ms..3.171011s, lying_sync: { node: n2, file: table, count: 11 } }
  - { at: 1.979769s, for: 265.943ms..2.400455s, stalled_disk: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
