name: an unconfirmed disk copy counts in no quorum
about: >
  An old copy of a disk starts where no metadata leader can be reached, so nothing confirms that it is current. It lacks
  acknowledged writes, and must not answer in any quorum however long it waits.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 25s, rate: 100/s, target: registers, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 4s, crash: { node: n1, down: 100ms } }
  - { at: 7s, for: 5s, isolate: { node: n2 } }
  - { at: 12s, for: 10s, partition: [[n1, n2], [n3, n4, n5]] }
  - { at: 12s, restore_backup: { node: n1, taken: 3s, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
