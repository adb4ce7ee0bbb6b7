name: a scan that cannot resolve a row fails instead of skipping it
about: >-
  When replicas disagree on a row, a scan resolves it with a point read. Here those requests are often dropped, while
  page requests get through. The scan must then fail and report the range that it could not read. Skipping the row would
  return a page that looks complete but lacks an acknowledged write, silently corrupting any backup or aggregate built
  on it. Vitess returned such results when a shard did not answer.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 16, timeout: 300ms }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 8
  duration: 12s
  rate: 200/s
  read_by: scan
  keys: { count: 24, distribution: uniform }
  mix: { read: 60, write: 40 }
faults:
  - { at: 1s, for: 9s, drop: { message: replica_get, share: 80% } }
  - { at: 1s, for: 9s, drop: { message: replica_put, share: 20% } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
