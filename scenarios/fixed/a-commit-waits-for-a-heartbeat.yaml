name: "generated from seed 5100579"
about: >-
  A follower whose window of appends was full learned of a commit only with the next heartbeat, after its request's timeout.
seed: 5100579
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: none, max_clock_offset: 100ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "Raft appends in flight"
  - "a backup without a hold stalls"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a lone write goes through the queue"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a publisher waits before it appends"
  - "a read stalls before it asks about an intent"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a reverse page ends within a row"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "bytes computed in a ballot"
  - "bytes first reserved for a reply"
  - "bytes in a batch of the metadata store"
  - "bytes in a writeback of the WAL"
  - "bytes of WAL between checks of free space"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells read again concurrently"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "clients write while entries of an index are added"
  - "documents converted concurrently"
  - "entries between metadata sweeps"
  - "entries in a step of an iterator"
  - "milliseconds before a build tries again"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "proposal queues kept"
  - "reads between checks of level 0"
  - "replicas are asked in another order"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "retention looks at a few cells at a time"
  - "seconds between sweeps of all agendas"
  - "streaming lanes per source"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "tombstones before a scan skips them"
  - "tombstones in a page of cells"
  - "transactions cleaned up after their replies"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: lww, replication: 1 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 500us, p99: 25ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 5ms }, survival: everything }
workload:
  clients: 3
  duration: 6s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  races: true
  rate: 16/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 2.777584s, for: 2.3269s, isolate: { node: n2 } }
  - { at: 4.403628s, for: 1.153618s, metadata: strand_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
