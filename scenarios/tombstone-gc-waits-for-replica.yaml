name: tombstone GC waits for a replica that misses whole repair passes
about: >-
  One of three nodes is down for half a minute, while keys are deleted and its hints are lost. The other two run repair
  repeatedly, and one run in four has a GC grace period of only four seconds. No tombstone may be purged: a replica that
  did not respond for one partition counts as missing for the next one too. Otherwise its old values are resurrected
  when it returns.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 8
  duration: 60s
  rate: 60/s
  keys: { count: 600, distribution: uniform }
  mix: { read: 40, write: 30, delete: 30 }
faults:
  - { at: 0s, for: 55s, drop: { message: replica_hints } }
  - { at: 10s, crash: { node: any, down: 30s..40s } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
