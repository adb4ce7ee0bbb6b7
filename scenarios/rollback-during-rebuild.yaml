name: a disk snapshot is not mistaken for the disk that is being replaced
about: >
  n1 loses its disk, and the rebuild waits for n2. Then n1 starts from a snapshot of the lost disk's last incarnation. The lost disk
  itself could serve again at once, but the snapshot lacks writes that n2 missed too.
seed: 2
cluster: { nodes: 5, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 20s, rate: 100/s, target: registers, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 3s, metadata: new_epoch }
  - { at: 4s, for: 10s, isolate: { node: n2 } }
  - { at: 9s, wipe: { node: n1, down: 100ms } }
  - { at: 12s, restore_backup: { node: n1, taken: 2500ms, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
