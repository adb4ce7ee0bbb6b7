name: a short GC grace period loses a delete
about: >-
  Repair compared only rows older than two seconds, but closed a GC watermark at half the grace period. With a grace
  period below four seconds, it purged a tombstone that another replica lacked.
seed: 447
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a manifest is replaced early"
  - "a merge makes many small tables"
  - "a merge waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a node remembers little of what others miss"
  - "a reverse page ends within a row"
  - "an index grows by a few rows at a time"
  - "bytes in a Raft append"
  - "bytes in a step of a backup copy"
  - "bytes of hints waiting to be stored"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "entries between metadata sweeps"
  - "entries in a step of an iterator"
  - "everything is merged though nobody asked"
  - "items of a batch run concurrently"
  - "promises in a page"
  - "readers see the tables of a merge late"
  - "requests awaiting late replies"
  - "rows in a Merkle leaf"
  - "rows in a step of a reverse read"
  - "streaming lanes per source"
  - "tables that a compaction output overlaps"
  - "the cache forgets everything"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: siblings, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: random }
workload:
  clients: 3
  duration: 3s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 40/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 20, write: 50, delete: 30 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 508.127ms, crash: { node: n2, power: lost, down: 107ms } }
  - { at: 246.852ms, for: 394.817ms, duplicate: { message: write_back, from: [n2], to: [n1], nth: 5 } }
  - { at: 2.431895s, crash: { node: n3, power: lost, down: 183ms, again: { after: 2.017ms..3.459ms, times: 2 } } }
  - { at: 358.169ms, for: 557.945ms, metadata: new_epoch }
  - { when: { probe: "paxos: an accept is sent again", node: n2, count: 2, delay: 65.383ms }, from: 0s, for: 8ms, isolate: { node: n2 } }
expect:
  lost_writes: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
