name: a rebalance keeps p99 latency below twice its baseline
about: >-
  One of five nodes is drained under load, and the data is then rebalanced back. Streaming is throttled to leave the
  disks to clients half of the time, so p99 latency stays below twice its baseline.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 5ms } }
disk: { latency: { median: 200us, p99: 2ms } }
workload:
  clients: 16
  duration: 40s
  rate: 400/s
  keys: { count: 1000, distribution: uniform }
  mix: { read: 50, write: 50 }
  value_bytes: 500..2000
faults:
  - { at: 10s, for: 25s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  latency:
    - { kind: read, percentile: p99, during: 0s..10s, is: "<= 10ms" }
    - { kind: read, percentile: p99, during: 10s..35s, is: "<= 16ms" }
    - { kind: write, percentile: p99, during: 10s..35s, is: "<= 18ms" }
