name: "generated from seed 60424"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 60424
generated: true
cluster: { nodes: 3, replication: 1, partitions: 64, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m, zones: { n1: "eu/a", n2: "us/b", n3: "us/b" } }
buggify_sites:
  - "Raft appends in flight"
  - "a flush waits before the manifest names its tables"
  - "a node is given a few of its hints at a time"
  - "a read leaves late repairs to the next"
  - "a replica refuses although it has room"
  - "a row is written back to those who hold it too"
  - "bytes computed in a ballot"
  - "bytes in a Raft append"
  - "bytes in a metadata memtable"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes salvaged in a batch of a range rebuild"
  - "candidate tables of a cleanup compaction"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "indexes change while a document is written"
  - "milliseconds between reclaims of space"
  - "ranges in a page of an inventory"
  - "replicas are compared again at once"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: linearizable, replication: 3 }, { kind: siblings, replication: 1 }, { kind: document, replication: 2 }]
models: [keys, documents]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 100us }, survival: random }
workload:
  clients: 5
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  rate: 200/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 90, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: outsiders
faults:
  - { at: 6.004786s, for: 875.617ms..2.670218s, slow_link: { from: [n3], to: [n1, n2], latency: { median: 100ms, p99: 100ms } } }
  - { at: 6.691038s, for: 532.397ms..1.380287s, slow_link: { from: [n1], to: [n3], latency: { median: 100ms, p99: 100ms } } }
  - { when: { message: replica_get, from: n2, to: any, count: 20 }, from: 0s, for: 3.507323s..3.686545s, slow_link: { from: [c2, c4, c1, n3, c3, n2], to: [n1, c0], latency: { median: 100ms, p99: 100ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
