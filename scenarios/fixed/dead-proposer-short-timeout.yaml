name: "generated from seed 3161"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 3161
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: interval 200ms, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "Raft appends in flight"
  - "a backup without a hold stalls"
  - "a commit waits between its append and its sync"
  - "a flush waits before the manifest names its tables"
  - "a merge waits before the manifest names its tables"
  - "a node does its own part late"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a replica is asked twice"
  - "a reverse page ends within a row"
  - "a rotation waits before its syncs"
  - "a transaction waits before its commit"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes in a Raft append"
  - "bytes of hints waiting to be stored"
  - "bytes of unconfirmed proposals in a partition"
  - "candidate tables of a cleanup compaction"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "entries between metadata sweeps"
  - "entries in a step of a table rewrite"
  - "promises in a page"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "rows in a batch of a restore"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 50ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: everything }
clocks: [{ node: n1, skew: -10ms, drift: 0ppm }, { node: n3, skew: 1ms, drift: 0ppm }]
workload:
  clients: 1
  duration: 3s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  burst: 8
  rate: 66/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 20, write: 50, delete: 40 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: write_back, share: 30% } }
  - { when: { message: replica_get, from: any, to: any, count: 1 }, from: 107.74ms, for: 53.879ms, duplicate: { message: replica_reply, count: 13 } }
  - { at: 929.759ms, crash: { node: all, power: lost, down: 253.125ms, again: { after: 298us..471us, times: 1 } } }
  - { at: 1.619405s, crash: { node: n3, power: lost, down: 502.734ms, again: { after: 10.712ms..372.817ms, times: 3 } } }
  - { when: { node: any, operation: sync_dir, count: 1 }, from: 610.905ms, bit_rot: { node: n2, file: table, bytes: 3 } }
  - { when: { node: any, operation: create, count: 1 }, from: 548.77ms, for: 451.093ms, directory_error: { node: any, operation: remove, nth: 2 } }
  - { at: 1us, delay: { message: client_metadata, from: [n1, n2, n3], share: 40%, latency: { median: 10ms, p99: 10ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
