name: a power loss interrupts a metadata write of several batches
about: >-
  Only some of the changed documents are on disk. The member must rebuild them from its snapshot, and not replay its log
  over them.
seed: 1
generated: true
cluster: { nodes: 2, replication: 1, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 60m }
buggify_sites:
  - "a replica is asked twice"
  - "bytes in a batch of the metadata store"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: 100us, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: nothing }
workload:
  clients: 2
  duration: 250ms
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  keys: { count: 1 }
  operations:
    - { at: 0s, client: c1, kind: write, key: k0, bytes: 16 }
    - { at: 30ms, client: c1, kind: read, key: k0 }
    - { at: 210ms, client: c1, kind: delete, key: k0 }
    - { at: 230ms, client: c0, kind: read, key: k0 }
faults:
  - { at: 210ms, crash: { node: n2, power: lost, down: 1ms } }
expect:
  lost_writes: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
