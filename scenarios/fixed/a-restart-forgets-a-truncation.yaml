name: "a restart forgets a truncation"
about: >-
  Power is lost a millisecond after a truncation. The rows are deleted by then, so the restarted node must not serve
  the former keyspace.
seed: 14600970
generated: true
cluster: { nodes: 1, replication: 1, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a flush waits before it removes the log"
  - "a migration looks at a few documents at a time"
  - "a page of a scan ends after a few rows"
  - "a publisher waits before it appends"
  - "a transaction stalls before one of its intents"
  - "bytes in a batch of the metadata store"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes of a value that a digest replaces"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds before a tombstone may be skipped"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "promises in a page"
  - "proposal queues kept"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "rounds of repair for a page"
  - "rows of a scan read again concurrently"
  - "seconds between sweeps of all agendas"
  - "streaming lanes per source"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones before a scan skips them"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
models: [keys, documents, cells, counters]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 20ms, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 200us }, survival: nothing }
workload:
  clients: 8
  duration: 10s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  burst: 4
  rate: 6/s
  keys: { count: 1, distribution: uniform }
  mix: { read: 50, write: 80, delete: 0 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 4.537304s, for: 310.432ms..1.292671s, flapping: { groups: [[n1, c6, c5, c2], [c4, c0, c3, c1, c7]], cut: 285.472ms..481.388ms, whole: 175.796ms..343.081ms } }
  - { at: 1.859151s, for: 624.607ms..1.580236s, flapping: { groups: [[c4, n1, c6, c0, c1, c2], [c3, c5, c7]], cut: 361.095ms..405.758ms, whole: 188.659ms..199.363ms } }
  - { when: { node: any, operation: append, count: 2 }, from: 5.609195s, for: 451.213ms..740.516ms, slow_disk: { node: n1, by: 2 } }
  - { at: 3.998516s, for: 62.409ms..537.805ms, slow_disk: { node: any, by: 30 } }
  - { every: 1.366644s..1.880186s, from: 0s, until: 9.5s, for: 833.398ms..1.020439s, slow_disk: { node: n1, by: 2 } }
  - { at: 8.408774s, for: 602.604ms..1.650426s, flapping: { groups: [[c6, c3, c1, c5], [c7, c0, n1, c4, c2]], cut: 69.266ms..485.713ms, whole: 47.909ms..102.629ms } }
  - { when: { probe: "command: Truncate", node: n1, count: 5, delay: 864us }, from: 0s, crash: { node: n1, power: lost, down: 6ms } }
expect:
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
