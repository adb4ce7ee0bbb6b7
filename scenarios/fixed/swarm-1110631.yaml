name: "generated from seed 1110631"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1110631
cluster: { nodes: 4, replication: 2, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a node remembers little of what others miss"
  - "a page of cells ends when little was found"
  - "a precondition does not try to read without waiting"
  - "clients write while entries of an index are added"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: lww, replication: 3 }]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 800us }, survival: everything }
workload:
  clients: 4
  duration: 13.169169s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  rate: 30/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 3.766334s, bit_rot: { node: n2, file: table, bytes: 3 } }
  - { at: 12.169169s, wipe: { node: n3, down: 310.761ms } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
