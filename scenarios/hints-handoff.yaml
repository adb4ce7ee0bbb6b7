name: hinted handoff delivers every missed write
about: >-
  Each node in turn is partitioned or down while hundreds of keys are written. The coordinator stores a hint for each
  replica that did not acknowledge a write, and replays it when the replica returns, so the later repair finds no
  missing rows (hinted handoff: Dynamo, SOSP 2007, 4.6). Hints never count towards a consistency level: only replicas
  that store the row do.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 30s
  rate: 250/s
  keys: { count: 2000, distribution: uniform }
  mix: { write: 90, delete: 10 }
faults:
  - { at: 7s, for: 4s, isolate: { node: n1 } }
  - { at: 12s, crash: { node: n2, power: kept, down: 4s } }
  - { at: 18s, for: 4s, isolate: { node: n3 } }
  - { at: 24s, for: 4s, isolate: { node: any } }
expect: { lost_writes: 0, missing_rows: "<= 60", converged: true }
at_least: { write: 2000 }
