name: a rolled-back voter and a lagging one form a majority
about: >
  n3 misses a metadata change and some writes. n2 is rolled back to before them while n1, the only voter that knows what n2
  acknowledged, is down. This is a known data-loss case (cluster/docs/limits.md).
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8, metadata: true }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 20s, rate: 100/s, target: registers, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 3s, crash: { node: n3, down: 6500ms } }
  - { at: 5s, metadata: new_epoch }
  - { at: 9s, crash: { node: n1, down: 7s } }
  - { at: 9s, restore_backup: { node: n2, taken: 2500ms, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
