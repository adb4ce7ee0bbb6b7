name: a node that resumes after a long pause causes no anomaly
about: >-
  In a GC pause, a VM suspension or a laptop sleep, a process stops and later resumes with requests whose clients have
  long timed out. Its late responses must not match newer requests, its late writes must lose to writes made meanwhile,
  and clients that waited for it get `unknown`. Jepsen pauses processes for this reason, and has broken leases and
  caches that trusted a clock.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 9
  duration: 25s
  rate: 200/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 3s..5s, until: 22s, for: 500ms..3s, pause: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 60%"
  converged: true
