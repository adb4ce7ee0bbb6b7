name: a cluster upgrade under load loses no write
about: >-
  Five nodes start at cluster version 5 and are upgraded, while the metadata leader loses power and partitions move.
  Nodes learn of the new version at different times, so coordinators and replicas briefly follow different rules. Quorum
  operations stay linearizable, and the upgrade completes.
seed: 1
cluster: { nodes: 5, replication: 3, version: 5, upgrades: [{ at: 3s }] }
workload:
  duration: 12s
  mix: { read: 50, write: 50 }
faults:
  - { every: 2s..3s, for: 300ms..1s, metadata: crash_leader }
  - { at: 2500ms, for: 2s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
