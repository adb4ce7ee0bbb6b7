name: a node survives failed renames, removals and directory syncs
about: >-
  Storage code often checks the errors of writes and ignores those of the calls around them. Here a fifth of the opens,
  creations, renames, removals and directory syncs of the only replica fail, and it then loses power. No acknowledged
  write may be lost, and the node must serve again.
seed: 1
cluster: { nodes: 1, replication: 1, partitions: 4, memtable_bytes: 4096, wal_segment_bytes: 4096 }
operator: { reopens: true }
workload:
  clients: 4
  duration: 6s
  rate: 150/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 40, write: 60 }
  value_bytes: 100..400
faults:
  - { at: 2s, for: 1s, directory_error: { node: n1, share: 20% } }
  - { at: 3s, crash: { node: n1, power: lost, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
