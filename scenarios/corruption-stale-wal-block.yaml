name: a stale block inside the WAL is not mistaken for its end
about: >-
  A drive may acknowledge a sync but leave one block unwritten while it writes later ones, so a power loss reverts that
  block. The resulting hole in the WAL looks like a torn tail, and truncating there would discard synced, acknowledged
  writes. A quorum of this node and the node that missed those writes would then return stale data. Each record
  therefore stores the WAL's synced offset, so a later record proves that the hole is corruption. The node refuses to
  start, and the other two continue without it.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, memtable_bytes: 1048576, memory_bytes: 8388608 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 30
  duration: 20s
  rate: 200/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 60, write: 40 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 2s, for: 8s, isolate: { node: n3 } }
  - { at: 3s, for: 1s, stale_block: { node: n1, file: wal, count: 1 } }
  - { at: 10s, crash: { node: n1, power: lost, down: 5ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: [{ during: 11s..20s, through: [n2, n3], is: ">= 95%" }]
