name: hints are kept until the target's full disk has space
about: >-
  A node returns with a full disk and rejects its hints. The hints must be kept, and replayed once the node has space
  again. Background repair races with the replay and may send a page or two of about 40 rows; without the hints it
  sends over 300.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 40s
  rate: 250/s
  keys: { count: 2000, distribution: uniform }
  mix: { write: 90, delete: 10 }
faults:
  - { at: 5s, crash: { node: n2, power: kept, down: 8s } }
  - { at: 12s, for: 10s, full_disk: { node: n2 } }
expect: { lost_writes: 0, missing_rows: "<= 150", converged: true }
at_least: { write: 2000 }
