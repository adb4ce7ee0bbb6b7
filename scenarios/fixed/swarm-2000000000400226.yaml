name: "generated from seed 2000000000400226"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000400226
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 4s }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a lone write goes through the queue"
  - "a manifest is replaced early"
  - "a memtable is switched before it is full"
  - "a merge waits before the manifest names its tables"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node remembers little of what others miss"
  - "a page of cells ends when little was found"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a read leaves late repairs to the next"
  - "a read stalls before it asks about an intent"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a request goes to another proposer"
  - "a reverse page ends within a row"
  - "a rotation waits before its syncs"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "an index grows by a few rows at a time"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes of readahead in a compaction"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "entries in a step of a table rewrite"
  - "entries that a promoted learner may lag"
  - "everything is merged though nobody asked"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "promises in a page"
  - "proposal queues kept"
  - "readers see the tables of a merge late"
  - "replicas are asked in another order"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows of a scan read again concurrently"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
  - "transactions cleaned up after their replies"
  - "versions skipped before a seek"
keyspaces: [{ kind: linearizable, replication: 3 }, { kind: lww, replication: 1 }, { kind: wide, replication: 3 }]
models: [documents, cells, transactions, tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0%, duplicate: 0% }
disk: { latency: 80us, survival: random }
workload:
  clients: 3
  duration: 10s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  races: true
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.924448s, for: 8s, drop: { message: group_append, to: [n3] } }
  - { at: 1.924448s, for: 8s, drop: { message: replica_put, from: [n1], to: [n2] } }
  - { at: 1us, drop: { message: replica_hints } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
