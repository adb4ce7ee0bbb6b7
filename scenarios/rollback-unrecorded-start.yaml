name: a disk copy from before an unrecorded start is detected
about: >-
  n3 restarts while it is cut off, so the metadata group cannot record that start, and its disk is copied. It restarts again, and
  acknowledges writes that n2 misses. When the copy is put back, under a new metadata leader, it announces the start that the first
  process left pending. It must be recognised as old, or n2 and n3 would form a quorum without those writes.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8, timeout: 500ms }
workload:
  clients: 6
  duration: 15s
  target: registers
  rate: 100/s
  keys: { count: 300, distribution: uniform }
  mix: { read: 50, write: 50 }
  coordinators: any
faults:
  - { at: 500ms, for: 1500ms, partition: [[n3], [n1, n2, n4, n5]] }
  - { at: 600ms, crash: { node: n3, power: kept, down: 100ms } }
  - { at: 1500ms, crash: { node: n3, power: kept, down: 100ms } }
  - { at: 5s, for: 5s, isolate: { node: n2 } }
  - { at: 5s, drop: { message: replica_hints } }
  - { at: 9700ms, crash: { node: all, power: kept, down: 100ms } }
  - { at: 9900ms, restore_backup: { node: n3, taken: 1200ms, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
