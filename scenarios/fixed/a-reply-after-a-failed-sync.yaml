name: "generated from seed 12610184"
about: >-
  A hint met a row that recovery had made durable, and the invariant did not count recovered rows as durable.
  It now does, and so also demands that they are recovered again.
seed: 12610184
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 8192, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a backup without a hold stalls"
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a manifest is replaced early"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a partition is claimed with its last promise"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a request stalls before it aborts a record"
  - "a row is written back to those who hold it too"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before it is resolved"
  - "an opening waits between its log and its manifest"
  - "bytes computed in a ballot"
  - "bytes in a batch of the metadata store"
  - "bytes in a read of the WAL"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes of WAL between checks of free space"
  - "bytes of a value that a digest replaces"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes salvaged in a batch of a range rebuild"
  - "cells are reclaimed again at once"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "compaction reports kept"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "entries in a step of an iterator"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between deletions of records"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "promises in a page"
  - "ranges in a page of an inventory"
  - "reads between checks of level 0"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a batch of a restore"
  - "rows in a step of a reverse read"
  - "seconds between sweeps of all agendas"
  - "tables opened concurrently"
  - "the cache forgets everything"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones before a scan skips them"
  - "transactions cleaned up after their replies"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 100us, loss: 0%, duplicate: 0% }
disk: { latency: 1ms, survival: random, nodes: [{ node: n1, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 11
  duration: 10s
  timeout: 1.5s
  consistency: { read: all, write: one, delete: one }
  read_by: scan
  burst: 4
  races: true
  read_all_one_in: 2
  rate: 50/s
  keys: { count: 2, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 50, delete: 5 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { when: { message: replica_get, from: any, to: any, count: 20 }, from: 0s, crash: { node: n2, power: lost, down: 1.220217s..2.447285s } }
  - { every: 1.226803s..3.341589s, from: 0s, until: 9.5s, crash: { node: all, power: lost, down: 1.493038s..2.622314s, again: { after: 237.399ms..431.468ms, times: 1 } } }
  - { at: 7.056714s, for: 600.957ms..4.725447s, disk_error: { node: n2, operation: sync, file: wal } }
  - { when: { message: replica_reply, from: n3, to: any, count: 1 }, from: 7.268845s, for: 4.916914s..4.994121s, slow_node: { node: n3, by: 10 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
