name: a node reopens its data after the workload
about: >-
  The metadata store fails on a read-only disk, but its member notices only at its next write, when all faults have
  healed.
seed: 60
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 400s }
models: [documents]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 1ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 800us }, survival: random }
workload:
  clients: 5
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: defaults
  keys: { count: 4 }
  operations:
    - { at: 70.173ms, client: c0, kind: read, key: k0 }
    - { at: 80.455ms, client: c1, kind: delete, key: k0 }
    - { at: 197.427ms, client: c2, kind: write, key: k0, bytes: 758 }
    - { at: 208.081ms, client: c4, kind: write, key: k0, bytes: 758 }
    - { at: 330.011ms, client: c1, kind: write, key: k0, bytes: 758 }
    - { at: 434.874ms, client: c0, kind: read, key: k0 }
    - { at: 529.7ms, client: c2, kind: delete, key: k0 }
    - { at: 788.786ms, client: c2, kind: read, key: k0 }
    - { at: 924.936ms, client: c4, kind: write, key: k0, bytes: 758 }
    - { at: 940.404ms, client: c3, kind: write, key: k0, bytes: 758 }
faults:
  - { when: { probe: "space: the reserve is given up", node: n1, count: 1, delay: 10.175ms }, from: 0s, crash: { node: n1, power: lost, down: 2ms } }
  - { at: 59.956ms, clock_step: { node: n1, by: -300ms } }
  - { at: 84.578ms, for: 177.945ms, slow_disk: { node: n2, by: 10 } }
  - { at: 335.905ms, for: 72.883ms, delay: { message: client_delete, from: [n3], share: 50%, latency: { median: 50ms, p99: 100ms } } }
  - { when: { message: replica_reply, from: any, to: any, count: 1 }, from: 663.338ms, for: 48.406ms, full_disk: { node: n1, room_bytes: 1024 } }
  - { at: 882.828ms, read_only_disk: { node: n1 } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
