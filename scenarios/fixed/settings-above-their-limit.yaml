name: settings above their limit
about: >-
  Some values have several MiB, and the metadata group rightly refuses them.
seed: 13502704
generated: true
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 8192, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n2: "us/a", n3: "us/a" } }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a flush makes several small tables"
  - "a flush throws its tables away and begins again"
  - "a lone write goes through the queue"
  - "a node does its own part late"
  - "a page that is compared ends after a few rows"
  - "a publisher waits before it appends"
  - "a sweep stalls before it deletes a claim"
  - "a transaction waits before its intents"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of results in the receipts of a row"
  - "cells are reclaimed again at once"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "entries in a Raft append"
  - "milliseconds before a tombstone may be skipped"
  - "probes of level 0 before it is compacted"
  - "promises in a page"
  - "replicas are compared again at once"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "the blocks of a table are small"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
  - "versions skipped before a seek"
keyspaces: [{ kind: linearizable, replication: 3 }]
models: [cells, counters, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 11
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  rate: 5/s
  keys: { count: 1, distribution: { zipf: 1.5 } }
  mix: { read: 90, write: 80, delete: 0 }
  value_bytes: 100..4194304
  coordinators: any
faults:
  - { at: 1.555825s, for: 716.708ms..778.756ms, directory_error: { node: n1, count: 2 } }
  - { at: 4.071025s, crash: { node: n3, power: lost, down: 863.566ms..2.339278s, again: { after: 59.395ms..352.008ms, times: 1 } } }
  - { at: 9.148115s, for: 239.621ms..821.09ms, directory_error: { node: n3, count: 18 } }
  - { at: 3.650753s, for: 834.73ms..1.115889s, stalled_disk: { node: any } }
  - { at: 1.619462s, clock_step: { node: any, by: 300ms } }
  - { at: 2.451347s, for: 490.979ms..1.136786s, read_only_disk: { node: n1 } }
  - { at: 7.092448s, for: 600.761ms..1.406127s, directory_error: { node: n3, nth: 3 } }
  - { at: 7.031558s, clock_step: { node: n3, by: -300ms } }
  - { every: 1.870878s..4.604311s, from: 0s, until: 9.5s, crash: { node: all, power: lost, down: 214.648ms..427.673ms } }
  - { when: { node: n3, operation: sync, file: wal, count: 72 }, from: 9.047575s, crash: { node: n3, power: lost, down: 10ms..500ms } }
  - { when: { node: n3, operation: sync, file: wal, count: 62 }, from: 8.695096s, crash: { node: n3, power: lost, down: 10ms..500ms } }
  - { when: { node: n2, operation: sync, file: wal, count: 65 }, from: 4.297179s, crash: { node: n2, power: lost, down: 10ms..500ms } }
  - { when: { node: n2, operation: sync, file: wal, count: 93 }, from: 2.981691s, crash: { node: n2, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 98 }, from: 8.000491s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 36 }, from: 5.21126s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n2, operation: sync, file: wal, count: 81 }, from: 6.958289s, crash: { node: n2, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
