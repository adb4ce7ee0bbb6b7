name: "generated from seed 974188"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 974188
cluster: { nodes: 3, replication: 2, partitions: 16, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush makes several small tables"
  - "a flush waits before the manifest names its tables"
  - "a memtable is switched before it is full"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a page of a scan ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "clients write while entries of an index are added"
  - "everything is merged though nobody asked"
  - "replicas are asked in another order"
  - "retention looks at a few cells at a time"
keyspaces: [{ kind: wide, replication: 3 }, { kind: document, replication: 3 }, { kind: document, replication: 3 }]
models: [keys, cells]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 800us }, survival: random }
workload:
  clients: 2
  duration: 18s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  remembers: true
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 10, delete: 0 }
  value_bytes: 16..100
  coordinators: outsiders
faults:
  - { when: { node: n3, operation: create, file: wal, count: 1 }, from: 476.916ms, for: 164.744ms..375.276ms, clog: { from: [n3, n1, c0], to: [c1, n2] } }
  - { at: 4.189233s, bit_rot: { node: any, file: table, bytes: 1 } }
  - { every: 1.087943s..2.17127s, from: 0s, until: 9.5s, crash: { node: n2, power: kept, down: 255.347ms..2.121445s } }
  - { when: { message: client_put, from: any, to: any, count: 1, after: heal }, from: 1.804538s, crash: { node: n2, power: lost, down: 1.494407s..1.582667s } }
  - { at: 4.928512s, crash: { node: all, power: kept, down: 159.285ms..382.816ms, again: { after: 127.533ms..293.059ms, times: 3 } } }
  - { at: 3.915315s, for: 337.3ms..1.152022s, full_disk: { node: any, room_bytes: 0 } }
  - { when: { message: write_back, from: any, to: any, count: 20, after: heal }, from: 4.222557s, for: 350.259ms..623.578ms, read_only_disk: { node: n3 } }
  - { at: 6.397996s, for: 500.355ms..1.606625s, clog: { from: [n2, n1, c1], to: [n3] } }
  - { at: 7.216619s, for: 20.717ms..510.816ms, clog: { from: [n3, n1], to: [n2] } }
  - { at: 462.059ms, for: 171.879ms..763.394ms, read_only_disk: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
