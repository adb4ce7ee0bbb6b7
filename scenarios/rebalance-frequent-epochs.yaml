name: a new epoch every 200 ms does not disturb clients
about: >-
  Epochs change often, as when partitions move one after another in a few steps each. Requests meet replicas that are
  ahead of or behind their coordinator. A coordinator that is behind retries in the newer epoch with the same row and
  timestamp; a replica that is behind fetches the placement from the coordinator before it responds. A quorum counts
  responses from one epoch only.
seed: 1
cluster: { nodes: 5, replication: 3 }
workload:
  clients: 40
  duration: 20s
  rate: 500/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 50, write: 50 }
faults:
  - { every: 150ms..250ms, from: 2s, until: 20s, for: 50ms, metadata: new_epoch }
expect:
  availability: [{ during: 3s..20s, is: ">= 99.9%" }]
  linearizable: true
