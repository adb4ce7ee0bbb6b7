name: a single node loses no acknowledged write in a crash loop
about: >-
  A single node has no replica to repair from, so this tests the engine alone behind the full cluster code. Every
  acknowledged write must be recovered in order after each power loss, whatever was torn. A database that passes its
  replicated tests but fails here has been masking lost writes with replication.
seed: 7
cluster: { nodes: 1, replication: 1, partitions: 8, durability: always, memtable_bytes: 16384, wal_segment_bytes: 65536 }
network: { latency: { median: 1ms, p99: 5ms } }
disk: { latency: { median: 6ms, p99: 30ms }, survival: random }
workload:
  clients: 6
  duration: 25s
  rate: 250/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 40, write: 50, delete: 10 }
  value_bytes: 16..600
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 1s..3s, until: 23s, crash: { node: n1, power: lost, down: 50ms..400ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  availability: ">= 50%"
at_least: { torn_tails: 1 }
