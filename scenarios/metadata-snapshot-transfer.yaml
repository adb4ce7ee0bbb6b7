name: a compacted Raft log and its snapshot stay consistent
about: >-
  The metadata log is compacted every few entries, and lagging nodes receive snapshots in small chunks over a network
  that drops and duplicates them. Disks are slow and leaders keep losing power, often between a snapshot and the entries
  after it. A restarted node must find its documents, snapshot and log consistent, whichever was synced last. etcd
  applied entries twice, or not at all, when the applied index was saved separately from the data (etcd 13766).
seed: 3
cluster: { nodes: 5, replication: 3, buggify: true }
network: { latency: { median: 2ms, p99: 20ms }, loss: 2%, duplicate: 2% }
disk: { latency: { median: 20ms, p99: 60ms }, survival: random }
buggify_sites: ["the metadata's log is cut early, and its states often compared", "bytes in a stored piece of a metadata snapshot"]
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 55, delete: 5 }
  value_bytes: 100..2000
faults:
  - { every: 1s..2s, for: 200ms..600ms, metadata: crash_leader }
  - { every: 5s..8s, for: 2s..4s, isolate: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
at_least: { delete: 10 }
