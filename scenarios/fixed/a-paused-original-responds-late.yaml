name: "generated from seed 10901040"
about: >-
  The members turn to the copy of a paused node, whose late responses must not get the copy's address recorded.
seed: 21
generated: true
cluster: { nodes: 5, replication: 2, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 4s, zones: { n1: "us/a", n3: "us/b", n4: "us/b", n5: "eu/a" } }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a flush waits before the manifest names its tables"
  - "a merge waits before the manifest names its tables"
  - "a node is of a newer build, and adds to its messages"
  - "a read leaves late repairs to the next"
  - "a row is written back to those who hold it too"
  - "bytes computed in a ballot"
  - "bytes of requests awaiting late replies"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "clients write while a page is stored"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "items of a batch run concurrently"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between passes over the agenda"
  - "probes of level 0 before it is compacted"
  - "promises in a page"
  - "proposal queues kept"
  - "readers see the tables of a merge late"
  - "requests awaiting late replies"
  - "rounds of repair for a page"
  - "the blocks of a table are small"
keyspaces: [{ kind: lww, replication: 2 }]
models: [keys, cells, counters, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0%, duplicate: 0% }
disk: { latency: 80us, survival: everything }
workload:
  clients: 6
  duration: 18s
  timeout: 2s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: cells
  remembers: true
  burst: 4
  rate: 60/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 3.492625s, for: 1.308746s..3.458427s, slow_link: { from: [n4], to: [n2, n5], latency: { median: 100ms, p99: 100ms } } }
  - { at: 7.528223s, for: 3.559218s..3.972527s, slow_link: { from: [n2], to: [c2, n5], latency: { median: 100ms, p99: 100ms } } }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
