name: a node stops reporting a full disk once nothing waits for space
about: >-
  A compaction that ran out of space was not picked again, so no later success cleared the report.
seed: 308828
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page of cells ends when little was found"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a reverse page ends within a row"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "bytes in a batch of the metadata store"
  - "bytes in a metadata WAL segment"
  - "bytes in a metadata memtable"
  - "bytes in a row kept for the next ballot"
  - "bytes in a writeback of the WAL"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "clients write while a page is stored"
  - "compaction reports kept"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "entries that a promoted learner may lag"
  - "indexes change while a document is written"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "rows in a step of a reverse read"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
components: [engine]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 100us, loss: 0%, duplicate: 0% }
disk: { latency: { median: 200us, p99: 10ms }, survival: random }
workload:
  clients: 3
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  read_by: scan
  read_all_one_in: 4
  rate: 30/s
  keys: { count: 6, distribution: uniform }
  mix: { read: 20, write: 50, delete: 15 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 279.12ms, crash: { node: n1, power: lost, down: 48.828ms } }
  - { at: 237.522ms, for: 75.499ms, disk_error: { node: any, operation: sync, file: table, nth: 2 } }
  - { every: 24ms, from: 862.686ms, until: 1s, for: 23.99ms, full_disk: { node: n1, room_bytes: 1408 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
