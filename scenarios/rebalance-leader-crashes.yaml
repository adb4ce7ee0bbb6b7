name: a rebalance continues although the leader crashes at every step
about: >-
  One of five nodes is drained and then refilled, a few partitions at a time. The metadata leader plans each step, and
  crashes about once a second. The plan is in the replicated log, so the next leader resumes it: no partition moves
  twice needlessly or stays half moved, and no acknowledged write is lost.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 40s
  rate: 150/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 50, write: 50 }
faults:
  - { at: 2s, for: 34s, metadata: rebalance }
  - { every: 1s..1500ms, from: 2s, until: 32s, for: 200ms..400ms, metadata: crash_leader }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
