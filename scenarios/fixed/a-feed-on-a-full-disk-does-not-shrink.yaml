name: "generated from seed 930185"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 930185
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: none, max_clock_offset: 100ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "Raft appends in flight"
  - "a clock jump is believed after a few seconds"
  - "a flush throws its tables away and begins again"
  - "a manifest is replaced early"
  - "a merge makes many small tables"
  - "a node does its own part late"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a read stalls before it asks about an intent"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a rotation waits before its syncs"
  - "a transaction waits before its commit"
  - "an opening waits between its log and its manifest"
  - "bytes in a batch of the metadata store"
  - "bytes in a writeback of the WAL"
  - "bytes of WAL between checks of free space"
  - "bytes of a value that a digest replaces"
  - "bytes of unconfirmed proposals in a partition"
  - "candidate tables of a leveled compaction"
  - "clients write while a page is stored"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "repair passes in a stored record"
  - "replicas are compared in a hurry"
  - "rounds of repair for a page"
  - "rows in a page of a build"
  - "rows in a step of a reverse read"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "transactions cleaned up after their replies"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0% }
disk: { latency: 500us, survival: nothing }
workload:
  clients: 2
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  burst: 8
  races: true
  rate: 60/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: replica_reply, share: 10% } }
  - { at: 1us, delay: { share: 20%, latency: { median: 5ms, p99: 50ms } } }
  - { when: { message: replica_put, from: any, to: any, count: 1 }, from: 355.637ms, crash: { node: all, power: kept, down: 8.203ms } }
  - { when: { node: any, operation: read, count: 1 }, from: 103.203ms, for: 132.278ms, duplicate: { message: replica_get, to: [n1] } }
  - { at: 817.839ms, for: 556.523ms, delay: { message: client_scan, to: [n3], share: 50%, latency: { median: 5ms, p99: 25ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
