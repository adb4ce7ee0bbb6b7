name: a new leader detects a rolled-back disk
about: >
  All nodes lose power, and n1 returns from a snapshot of its last incarnation. It lacks writes that n2 missed too. The voters have
  stored that n1 acknowledged a later metadata entry, so it must be rebuilt before it serves.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 16s, rate: 100/s, target: registers, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 3s, metadata: new_epoch }
  - { at: 4s, for: 5s, isolate: { node: n2 } }
  - { at: 8800ms, crash: { node: all, down: 100ms } }
  - { at: 9s, restore_backup: { node: n1, taken: 2500ms, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
