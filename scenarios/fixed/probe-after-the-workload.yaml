name: a probe is hit after the last operation
about: >-
  The workload ends early, and the node is reopened. A fault that waits for a probe of that recovery must no longer
  strike, because the checks would not know of it.
seed: 1
generated: true
cluster: { nodes: 1, replication: 1, partitions: 64, durability: none, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: 1ms, loss: 0%, duplicate: 0% }
disk: { latency: 80us, survival: nothing }
workload:
  clients: 1
  duration: 3s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  keys: { count: 1 }
  operations:
    - { at: 2.31s, client: c0, kind: read, key: k0 }
    - { at: 2.37s, client: c0, kind: write, key: k0, bytes: 16 }
faults:
  - { when: { probe: "manifest: a torn edit is ignored", node: n1, count: 1, delay: 105us }, from: 0s, crash: { node: n1, power: lost, down: 1ms } }
  - { when: { message: client_get, from: any, to: any, count: 1 }, from: 2.166561s, for: 70ms, disk_error: { node: n1, operation: append, file: manifest } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
