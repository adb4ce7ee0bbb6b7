name: "what seed 700661 draws"
about: >-
  Cluster, workload and faults are drawn from the seed; what is expected follows from levels, damage and
  clocks.
seed: 700661
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s, zones: { n1: "eu/b", n2: "eu/a", n3: "eu/b" } }
keyspaces: [{ kind: siblings, replication: 1 }]
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: { median: 500us, p99: 1ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: everything }
workload:
  clients: 7
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 10, delete: 0 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 3.289814s, crash: { node: n2, power: kept, down: 46.766ms..398.84ms } }
  - { at: 8.95976s, crash: { node: all, power: kept, down: 1.516ms..1.832ms } }
  - { at: 2.491331s, crash: { node: all, power: kept, down: 1.801ms..1.856ms } }
  - { every: 787.039ms..3.823996s, from: 0s, until: 9.5s, crash: { node: any, power: lost, down: 1.088ms..1.263ms, again: { after: 8.711ms..431.05ms, times: 2 } } }
  - { at: 9.151163s, crash: { node: any, power: lost, down: 167.313ms..305.764ms, again: { after: 54.657ms..284.494ms, times: 3 } } }
  - { every: 821.359ms..3s, from: 0s, until: 10s, for: 100ms..721.359ms, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
