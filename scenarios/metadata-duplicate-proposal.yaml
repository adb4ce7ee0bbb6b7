name: a delayed duplicate of a change does not undo the next one
about: >-
  Twelve clients write three settings unconditionally while leaders are partitioned, a third of all messages are
  duplicated, and some take most of a second. A node that gets no response from the leader retries, and both copies
  enter the log with another client's change between them. Applying the second copy would undo that change, so it must
  be deduplicated (Ongaro's thesis, section 6.3). jetcd 0.8.2 retried such requests, and Jepsen saw old values reappear
  in etcd.
seed: 1
cluster: { nodes: 5, replication: 3, buggify: true }
network: { latency: { median: 3ms, p99: 700ms }, loss: 2%, duplicate: 30% }
workload:
  target: settings
  clients: 12
  duration: 20s
  timeout: 3s
  rate: 60/s
  keys: { count: 3, distribution: uniform }
  mix: { read: 40, write: 55, delete: 5 }
faults:
  - { every: 2s..4s, from: 2s, until: 18s, for: 600ms..1s, metadata: isolate_leader }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
at_least: { delete: 10 }
