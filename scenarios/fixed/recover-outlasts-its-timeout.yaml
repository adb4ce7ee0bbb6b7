name: a recovery that outlasts its timeout starts no second cluster
about: >-
  On a slow disk, `cluster recover` takes effect after its timeout. It was reported as not applied.
seed: 406065
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms, zones: { n1: "eu/a", n2: "us/a", n3: "eu/b" } }
buggify_sites:
  - "a flush throws its tables away and begins again"
  - "a manifest is replaced early"
  - "a merge makes many small tables"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "an opening waits between its log and its manifest"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes salvaged in a batch of a range rebuild"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of a table rewrite"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "requests in a ballot"
  - "rows of a scan read again concurrently"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "versions skipped before a seek"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true, chores: false }
network: { latency: { median: 100us, p99: 1ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: random }
workload:
  clients: 1
  duration: 6s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  remembers: true
  burst: 4
  races: true
  rate: 16/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1.409601s, crash: { node: n2, power: kept, down: 35.156ms } }
  - { when: { node: any, operation: create, count: 1 }, from: 1.608764s, for: 2.798739s, metadata: rebalance }
  - { at: 1.428105s, for: 176.115ms, delay: { message: client_get, from: [n1], latency: { median: 50ms, p99: 100ms } } }
  - { when: { message: client_get, from: any, to: any, count: 1 }, from: 1.748012s, for: 505.919ms, short_read: { node: n3, file: wal, share: 50% } }
  - { when: { node: any, operation: rename, count: 1 }, from: 4.316379s, for: 437.558ms, delay: { message: client_get, share: 5%, latency: { median: 100ms, p99: 100ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
