name: "generated from seed 800724"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 800724
generated: true
cluster: { nodes: 6, replication: 5, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a backup without a hold stalls"
  - "a commit waits between its append and its sync"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a read stalls before it asks about an intent"
  - "a replica answers late"
  - "a request goes to another proposer"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a rotation waits before its syncs"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "bytes in a row kept for the next ballot"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "candidate tables of a leveled compaction"
  - "claims are swept again soon"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "items of a batch run concurrently"
  - "open table files"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "rows in a batch of a restore"
  - "rows in a page of a build"
  - "streaming lanes per source"
  - "the metadata's log is cut early, and its states often compared"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: lww, replication: 3 }]
models: [documents]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, swap_addresses: true, access: true }
network: { latency: { median: 200us, p99: 2ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 6
  duration: 36s
  timeout: 2s
  consistency: { read: all, write: one, delete: one }
  target: carts
  burst: 4
  rate: 40/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 25, write: 35, delete: 40 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 11.277058s, drop: { message: replica_hints } }
  - { at: 11.791549s, crash: { node: n1, power: kept, down: 19.09992s } }
  - { at: 12.790761s, crash: { node: n3, power: lost, down: 7.237018s } }
  - { at: 29.841583s, crash: { node: n3, power: lost, down: 6.158417s } }
  - { at: 29.848785s, crash: { node: n2, power: lost, down: 6.151215s } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
