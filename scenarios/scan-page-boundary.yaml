name: a scan page ends where its first partition was truncated
about: >-
  A replica reads up to 64 KiB from each of its 64 partitions, and here two values reach that limit. The page must end
  at the earliest key where any partition was truncated, however far the others reach. A replica that reported the
  furthest position instead would make the next page skip rows. Every read is a scan across its key, and must return the
  same as a point read.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 64, memtable_bytes: 1048576 }
workload:
  clients: 6
  duration: 10s
  rate: 60/s
  keys: { count: 40, distribution: uniform }
  mix: { read: 30, write: 70 }
  value_bytes: 36000..60000
  read_by: scan
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
