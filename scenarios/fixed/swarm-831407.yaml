name: "generated from seed 831407"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 831407
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
keyspaces: [{ kind: siblings, replication: 1 }, { kind: lww, replication: 3 }, { kind: linearizable, replication: 3 }]
operator: { backups: false, foreign_node: false, accepts_loss: true }
network: { latency: { median: 20ms, p99: 40ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 4ms }, survival: nothing, nodes: [{ node: n1, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 3
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  read_all_one_in: 4
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 10, delete: 5 }
  value_bytes: 16..4000
  coordinators: owners
faults:
  - { at: 6.374855s, for: 840.551ms..4.71905s, unmount: { node: n2 } }
  - { at: 8.516152s, for: 294.023ms..4.676593s, read_only_disk: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
