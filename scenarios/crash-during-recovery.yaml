name: a second power loss in the middle of recovery loses nothing
about: >-
  Recovery rarely runs, and it writes to disk: it sets the torn tail aside, truncates the WAL and opens a new segment.
  Here power fails again soon after the restart, three times in a row, on disks slow enough that these steps are
  interrupted. Recovery must be idempotent: each step is either repeatable or durable before the next one depends on it.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 8ms, p99: 30ms }, survival: random }
workload:
  clients: 8
  duration: 90s
  rate: 200/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 1000..6000
  consistency: { read: quorum, write: quorum }
faults:
  - every: 4500ms..5500ms
    until: 89s
    crash: { node: all, power: lost, down: 50ms..300ms, again: { after: 100us..400ms, times: 3 } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
at_least: { torn_tails: 2, interrupted_recoveries: 5 }
