name: values larger than a block are recovered whole or not at all
about: >-
  A 100 kB value spans many WAL blocks and fills a memtable by itself, so a power loss nearly always tears one, and
  every table holds entries larger than its blocks. A recovered value must match the written one byte for byte; sled
  once recovered half of a batch.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 16, durability: always, memtable_bytes: 262144, wal_segment_bytes: 1048576 }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 1ms, p99: 10ms }, survival: random }
workload:
  clients: 6
  duration: 20s
  rate: 80/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 42, write: 45, delete: 13 }
  value_bytes: 1000..100000
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 2s..4s, until: 18s, crash: { node: any, power: lost, down: 200ms..800ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 60%"
  converged: true
