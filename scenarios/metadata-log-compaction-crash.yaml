name: a power loss during log compaction keeps the metadata
about: >-
  The metadata log is compacted every few entries, and syncs are slow, so that power losses often interrupt a compaction. A node
  must restart with every change whose log entry is gone. Settings are rarely overwritten, so a missing change stays missing.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true }
buggify_sites: ["the metadata's log is cut early, and its states often compared"]
disk: { latency: { median: 10ms, p99: 20ms } }
workload:
  target: settings
  clients: 12
  duration: 30s
  rate: 60/s
  keys: { count: 100, distribution: uniform }
  mix: { read: 20, write: 80 }
faults:
  - { every: 700ms..1200ms, from: 1s, crash: { node: any, power: lost, down: 1ms..10ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
