name: "generated from seed 2000000000200675"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000200675
generated: true
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 4s, zones: { n1: "us/b", n2: "us/a", n3: "eu/a" } }
buggify_sites:
  - "Raft appends in flight"
  - "a disk is filled with a few rows at a time"
  - "a flush makes several small tables"
  - "a lone write goes through the queue"
  - "a merge waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a publisher waits before it trims"
  - "a read asks all replicas"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a request goes to another proposer"
  - "bytes computed in a ballot"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "candidate tables of a cleanup compaction"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "items of a batch run concurrently"
  - "milliseconds between reclaims of space"
  - "promises in a page"
  - "replicas are asked in another order"
  - "replicas are compared in a hurry"
  - "rows in a batch of a restore"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: wide, replication: 1 }, { kind: linearizable, replication: 3 }]
models: [keys, cells, transactions, tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: 5ms, loss: 0%, duplicate: 5% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: random }
workload:
  clients: 2
  duration: 10s
  timeout: 2s
  consistency: { read: all, write: one, delete: one }
  races: true
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 10, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 5.469667s, for: 82.24ms..1.493465s, pause: { node: n3 } }
  - { at: 4.428862s, for: 704.983ms..1.116289s, partition: [[n3, n1], [n2]] }
  - { every: 636.027ms..1.623737s, from: 0s, until: 9.5s, for: 107.386ms..312.463ms, partition: [[n2, n1], [n3]] }
  - { at: 8.57549s, for: 575.648ms..1.09357s, pause: { node: n2 } }
  - { every: 3.035662s..3.683525s, from: 0s, until: 9.5s, for: 377.872ms..892.443ms, pause: { node: any } }
  - { when: { message: client_get, from: n3, to: any, count: 1 }, from: 0s, for: 308.139ms..1.13815s, pause: { node: n1 } }
  - { at: 6.53565s, crash: { node: any, power: lost, down: 300.261ms..458.021ms } }
  - { at: 7.932679s, crash: { node: all, power: lost, down: 1.238888s..2.738052s } }
  - { at: 6.279248s, for: 316.117ms..1.010085s, partition: [[n3, n1], [n2]] }
  - { when: { node: n3, operation: append, count: 5 }, from: 1.095581s, for: 231.601ms..1.437508s, pause: { node: n3 } }
  - { at: 4.613128s, for: 260.161ms..1.195892s, pause: { node: n3 } }
  - { at: 6.273485s, crash: { node: n2, power: kept, down: 2.09791s..2.746083s } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
