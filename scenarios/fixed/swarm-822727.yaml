name: "generated from seed 822727"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 822727
cluster: { nodes: 5, replication: 3, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
keyspaces: [{ kind: wide, replication: 1 }]
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0.1%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 400us }, survival: nothing }
workload:
  clients: 6
  duration: 10s
  timeout: 600ms
  consistency: { read: one, write: all, delete: all }
  read_all_one_in: 4
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 80, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { when: { message: replica_reply, from: any, to: any, count: 1 }, from: 0s, for: 1.098511s..2.39195s, lying_sync: { node: n3 } }
  - { every: 1.167842s..1.995553s, from: 0s, until: 9.5s, for: 33.591ms..321.453ms, lying_sync: { node: n4 } }
  - { at: 6.235554s, crash: { node: n2, power: kept, down: 539.409ms..2.665668s } }
  - { at: 1.200978s, for: 959.719ms..1.021335s, lying_sync: { node: n3, file: wal } }
  - { every: 1.422276s..3s, from: 0s, until: 10s, for: 100ms..1.322276s, metadata: pause_leader }
  - { every: 1.141421s..3s, from: 0s, until: 10s, for: 100ms..1.041421s, metadata: new_epoch }
  - { every: 1.126029s..3s, from: 0s, until: 10s, for: 100ms..1.026029s, metadata: strand_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
