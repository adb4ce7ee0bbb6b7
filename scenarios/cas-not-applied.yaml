name: a write reported as not applied never appears
about: >-
  Two of three disks are repeatedly full for short periods. The third replica may accept a linearizable write before the
  others reject it, and the next proposer then completes it, so it must not be reported as not applied. Requests are
  also duplicated and delayed until other clients have changed the value that their condition tests.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 1ms, p99: 20ms }, duplicate: 5% }
workload:
  clients: 12
  duration: 15s
  rate: 300/s
  keys: { count: 3, distribution: uniform }
  target: registers
  mix: { read: 30, write: 50, delete: 20 }
faults:
  - { every: 700ms, from: 1s, until: 12s, for: 200ms, full_disk: { node: n1 } }
  - { every: 700ms, from: 1s, until: 12s, for: 200ms, full_disk: { node: n2 } }
  - { at: 0s, for: 12s, delay: { message: client_put, latency: 40ms, share: 10% } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
