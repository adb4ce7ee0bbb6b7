name: an engine that is reopened with less memory takes writes once it has flushed
about: >-
  The recovered memtable exceeds the new budget, so the first write is refused with the documented write stall.
seed: 600073
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 100ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a memtable is switched before it is full"
  - "a merge makes many small tables"
  - "a node does its own part late"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "bytes in a batch of the metadata store"
  - "bytes in a metadata memtable"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes salvaged in a batch of a range rebuild"
  - "candidate tables of a cleanup compaction"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries that a promoted learner may lag"
  - "items of a batch run concurrently"
  - "milliseconds between reclaims of space"
  - "promises in a page"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "tables opened concurrently"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "what was recovered is flushed at once"
components: [engine]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0.1%, duplicate: 5% }
disk: { latency: { median: 200us, p99: 1ms }, survival: random }
workload:
  clients: 1
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  races: true
  rate: 30/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { when: { message: replica_put, from: any, to: any, count: 1 }, from: 784.307ms, for: 81.366ms, disk_error: { node: any, operation: read, file: manifest, nth: 3 } }
  - { when: { message: client_get, from: any, to: any, count: 1 }, from: 494.109ms, for: 66.537ms, disk_error: { node: any, operation: sync, file: wal } }
  - { when: { node: any, operation: append, count: 1 }, from: 226.396ms, for: 77.784ms, directory_error: { node: n1, share: 20% } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
