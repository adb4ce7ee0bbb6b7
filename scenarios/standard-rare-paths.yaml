name: rare but legal code paths lose no write when they are taken often
about: >-
  Code usually runs in one typical order: memtables fill before they rotate, a table enters the manifest microseconds
  after its sync, and replicas respond in request order. None of this is guaranteed. In each run, nodes take legal but
  rare paths at a few named sites: they rotate nearly empty memtables, start WAL segments and manifests early, pause
  within a flush, send requests twice, and reject requests despite having capacity. Power losses and network faults
  occur meanwhile, exposing code that relies on typical timing. FoundationDB calls this buggify (Zhou et al., SIGMOD
  2021).
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 64, durability: always, memtable_bytes: 8192, buggify: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 5ms }, survival: random }
workload:
  clients: 8
  duration: 20s
  rate: 300/s
  keys: { count: 48, distribution: uniform }
  mix: { read: 45, write: 45, delete: 10 }
  value_bytes: 100..400
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 1s..3s, until: 18s, crash: { node: any, power: lost, down: 100ms..1s } }
  - { every: 6s..9s, until: 18s, crash: { node: all, power: lost, down: 50ms..200ms } }
  - { at: 9s, for: 3s, partition: [[n1, n2], [n3, n4, n5]] }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  linearizable: true
  availability: ">= 60%"
  converged: true
