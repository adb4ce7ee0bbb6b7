name: a failed sync is never acknowledged or retried
about: >-
  When fsync fails, Linux marks the pages clean: the data is lost, and the next fsync succeeds. PostgreSQL discovered
  this in 2018 after twenty years of retrying ("fsyncgate"), and Rebello et al. (ATC 2020) found the same in five more
  stores. Here the fortieth WAL sync fails on one node, and soon afterwards all nodes lose power. The engine must stop
  writing at the first failure, fail all waiting writers, and accept writes only after it is reopened. Every
  acknowledged write is then on two other disks, or was synced earlier.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 40, write: 55, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 4s, for: 2s, disk_error: { node: n2, operation: sync, file: wal, nth: 40 } }
  - { at: 8s, crash: { node: all, power: lost, down: 200ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 80%"
  converged: true
