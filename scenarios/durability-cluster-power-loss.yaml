name: every node loses power at once and no acknowledged write is lost
about: >-
  Replication protects against independent failures. When a data centre loses power, all replicas fail at once, and only
  synced data survives. At durability `always` a quorum has synced every acknowledged write, so WAL recovery restores
  it. The cluster is unavailable during the outage, and recovers soon after power returns.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 10ms, p99: 40ms }, survival: random }
workload:
  clients: 8
  duration: 20s
  rate: 200/s
  keys: { count: 32, distribution: { zipf: 0.99 } }
  mix: { read: 40, write: 55, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 6s, crash: { node: all, power: lost, down: 200ms..1s } }
  - { at: 14s, crash: { node: all, power: lost, down: 200ms..1s } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 60%"
  converged: true
