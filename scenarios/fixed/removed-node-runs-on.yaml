name: a removed node runs on
about: >-
  The reply to the removal of n2 is lost, so the operator stops it only seconds later. It refuses requests meanwhile,
  which is no failure to recover.
seed: 3354
generated: true
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a flush waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "a replica is asked twice"
  - "bytes in a metadata WAL segment"
  - "bytes in a metadata memtable"
  - "bytes in a row kept for the next ballot"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of hints waiting to be stored"
  - "candidate tables of a cleanup compaction"
  - "cells are reclaimed again at once"
  - "entries in a Raft append"
  - "ranges in a page of an inventory"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "retention looks at a few cells at a time"
  - "rows in a Merkle leaf"
  - "rows of a scan read again concurrently"
  - "versions skipped before a seek"
keyspaces: [{ kind: linearizable, replication: 1 }, { kind: wide, replication: 3 }, { kind: document, replication: 1 }]
models: [keys, documents, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 5
  duration: 16s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 40/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 2.679074s, for: 2.420806s, read_only_disk: { node: n5 } }
  - { at: 8.09988s, crash: { node: n1, power: lost, down: 7.90012s } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
