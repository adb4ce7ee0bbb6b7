# Found by `storm fuzz` in swarm, seed 1000000000100385; 1 runs failed this way.
# It fails with: reference models
# Program: storm 0.1.0 9933fb8d1b5dce51. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 1000000000100385"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1000000000100385
generated: true
cluster: { nodes: 6, replication: 5, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a manifest is replaced early"
  - "a migration looks at a few documents at a time"
  - "a page of a scan ends after a few rows"
  - "a replica is asked twice"
  - "a reverse page ends within a row"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "bytes computed in a ballot"
  - "bytes in a batch of the metadata store"
  - "bytes in a metadata memtable"
  - "bytes in a read of the WAL"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of readahead in a compaction"
  - "bytes of unconfirmed proposals in a partition"
  - "entries that a promoted learner may lag"
  - "items of a batch run concurrently"
  - "milliseconds before a build tries again"
  - "replicas are compared again at once"
  - "streaming lanes per source"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: document, replication: 5 }]
models: [keys, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true }
network: { latency: { median: 200us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 6
  duration: 24s
  timeout: 600ms
  consistency: { read: 2, write: 2, delete: 2 }
  rate: 30/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 25, write: 35, delete: 40 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.707468s, for: 18.931632s, partition: [[n1, n6], [n2, n3, n4, n5]] }
  - { at: 2.407155s, crash: { node: n1, power: lost, down: 18.231945s } }
  - { at: 2.407155s, crash: { node: n6, power: kept, down: 18.231945s } }
  - { at: 3.377545s, for: 4.117711s, metadata: rebalance }
  - { at: 2.482106s, for: 4.584097s, metadata: drain }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
