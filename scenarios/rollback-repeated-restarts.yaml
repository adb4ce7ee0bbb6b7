name: restarts do not disguise an old disk copy
about: >
  An old copy of a disk is started more often than the original before it reaches the metadata group. Its count of starts must not
  overtake the recorded one: it is recognised as old all the same, and rebuilt.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 25s, rate: 100/s, target: registers, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 4s, crash: { node: n1, down: 100ms } }
  - { at: 7s, for: 5s, isolate: { node: n2 } }
  - { at: 12s, for: 10s, partition: [[n1, n2], [n3, n4, n5]] }
  - { at: 12s, restore_backup: { node: n1, taken: 3s, down: 100ms } }
  - { at: 14s, crash: { node: n1, down: 100ms } }
  - { at: 16s, crash: { node: n1, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
