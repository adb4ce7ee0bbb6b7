name: a write whose coordinator crashes is unknown, and never half applied
about: >-
  A coordinator sends a write to three replicas and crashes when only one has it. The client gets no result, and the
  write stays incomplete until the key is read. Either reads never see the value, or one sees it and all later reads do
  too. Writing back before responding prevents the value from appearing and then disappearing.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 4ms, p99: 40ms } }
workload:
  clients: 20
  duration: 25s
  rate: 250/s
  keys: { count: 12, distribution: uniform }
  mix: { read: 60, write: 40 }
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 400ms..900ms, until: 23s, crash: { node: any, power: kept, down: 100ms..400ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
