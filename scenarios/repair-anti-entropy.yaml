name: anti-entropy delivers missed writes without reads or hints
about: >-
  Each node in turn is partitioned away while hundreds of keys are written and never read, and its hints are dropped.
  Anti-entropy continuously compares Merkle trees and sends only the differences, so the replicas converge without read
  repair. With read repair alone, rarely read data stays under-replicated (Dynamo, SOSP 2007, 4.7).
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32, buggify: true }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 30s
  rate: 250/s
  keys: { count: 2000, distribution: uniform }
  mix: { write: 90, delete: 10 }
faults:
  - { at: 1s, for: 28s, drop: { message: replica_hints } }
  - { at: 2s, for: 4s, isolate: { node: n1 } }
  - { at: 8s, for: 4s, isolate: { node: n2 } }
  - { at: 14s, for: 4s, isolate: { node: n3 } }
  - { at: 21s, for: 4s, isolate: { node: any } }
expect: { lost_writes: 0, unhealed: 0, converged: true }
at_least: { write: 2000 }
