name: "generated from seed 800642"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 800642
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a flush waits before it removes the log"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node remembers little of what others miss"
  - "an index grows by a few rows at a time"
  - "bytes in a batch of the metadata store"
  - "bytes in a step of a WAL segment copy"
  - "bytes of hints waiting to be stored"
  - "bytes of requests awaiting late replies"
  - "documents converted concurrently"
  - "entries between metadata sweeps"
  - "keys in a batch of a range rebuild"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "repair passes in a stored record"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows in a step of a reverse read"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: wide, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: 500us, loss: 0%, duplicate: 1% }
disk: { latency: 20us, survival: random }
workload:
  clients: 4
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 200/s
  keys: { count: 5, distribution: uniform }
  mix: { read: 20, write: 50, delete: 15 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: replica_reply, share: 10% } }
  - { at: 1us, delay: { share: 20%, latency: { median: 5ms, p99: 50ms } } }
  - { at: 286.436ms, for: 414.751ms, disk_error: { node: n1, operation: sync, file: current } }
  - { at: 770.221ms, for: 425.802ms, misdirected_read: { node: n2 } }
  - { when: { message: client_get, from: any, to: any, count: 1 }, from: 842.618ms, for: 396.917ms, drop: { message: group_append } }
  - { at: 627.018ms, for: 577.63ms, disk_error: { node: any, operation: append, file: manifest } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
