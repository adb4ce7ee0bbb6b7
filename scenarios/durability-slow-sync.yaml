name: an acknowledgement waits for a slow sync
about: >-
  Syncs take 20 ms or more, so at any moment many writes are in the page cache, neither durable nor acknowledged. All
  three nodes then repeatedly lose power at once. A few power losses expose a node that acknowledges a write, or shows
  it to readers, before it is synced. They also expose a recovery that accepts a torn record, because values span
  several sectors and unsynced tails are long.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 20ms, p99: 100ms }, survival: random }
workload:
  clients: 8
  duration: 70s
  rate: 150/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 50, write: 50 }
  value_bytes: 100..3000
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 5s..6s, until: 69s, crash: { node: all, power: lost, down: 50ms..200ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 40%"
  converged: true
at_least: { torn_tails: 6 }
