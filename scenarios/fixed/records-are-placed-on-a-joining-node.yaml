name: "generated from seed 11602629"
about: >-
  With zones, the metadata state machine panicked when it chose a factor for the transaction records while a member owned no partition yet.
seed: 11602629
generated: true
cluster: { nodes: 4, replication: 3, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms, zones: { n1: "us/b", n4: "eu/a" } }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a merge makes many small tables"
  - "a merge waits before the manifest names its tables"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a read leaves late repairs to the next"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a reverse page ends within a row"
  - "a row is written back to those who hold it too"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before its commit"
  - "an index grows by a few rows at a time"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a metadata memtable"
  - "bytes in the head of a feed shard"
  - "bytes of WAL between checks of free space"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of results in the receipts of a row"
  - "bytes of values omitted from a page of cells"
  - "candidate tables of a leveled compaction"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "compaction reports kept"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of an iterator"
  - "indexes change while a document is written"
  - "milliseconds before a build tries again"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "requests in a ballot"
  - "rows in a page of a build"
  - "rows of a scan read again concurrently"
  - "seconds between sweeps of all agendas"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the cache forgets everything"
  - "transactions cleaned up after their replies"
models: [counters]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 1
  duration: 4s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: defaults
  races: true
  rate: 25/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 759.646ms, drop: { message: replica_hints } }
  - { at: 1.547975s, for: 629.618ms, read_only_disk: { node: n4 } }
  - { at: 2.177593s, for: 810.84ms, metadata: drain }
  - { at: 2.988433s, for: 939.07ms, full_disk: { node: n4, room_bytes: 0 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
