name: recovery rewrites data that a failed sync left only in the page cache
about: >-
  A WAL sync fails on n1, its engine stops writing, and the process is restarted as the error advises. The machine stays
  up, so recovery reads bytes from the page cache that never reached the disk: the kernel considers them clean, and no
  sync will write them (Rebello et al., Can Applications Recover from fsync Failures?, 2020). A recovery that only
  synced the file would leave a hole, exposed by the next power loss. Recovery therefore rewrites the WAL tail.
seed: 1
cluster: { nodes: 3, replication: 3, memtable_bytes: 1048576 }
workload:
  clients: 6
  duration: 12s
  rate: 200/s
  mix: { read: 50, write: 50 }
faults:
  - { at: 3s, for: 1s, disk_error: { node: n1, operation: sync, file: wal, nth: 1 } }
  - { at: 5s, crash: { node: n1, power: kept, down: 200ms } }
  - { at: 8s, crash: { node: n1, power: lost, down: 200ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 95%"
  converged: true
