name: an old disk copy is rebuilt like a new disk
about: >-
  A node is stopped, its data is copied, and it is restarted. Later the copy replaces the disk. Together with the node
  that missed writes meanwhile, the stale copy would form a quorum that lacks them. The metadata group tracks each
  disk's incarnation and detects the repeat, so the disk gets a new identity and is rebuilt, with most rows already in
  place. A copy taken since the node's last start cannot be detected.
seed: 2
cluster: { nodes: 3, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 40s
  rate: 150/s
  keys: { count: 300, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum, delete: quorum }
faults:
  - { at: 6s, crash: { node: n1, power: lost, down: 100ms } }
  - { at: 12s, for: 6s, isolate: { node: n3 } }
  - { at: 19s, restore_backup: { node: n1, taken: 5s, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
