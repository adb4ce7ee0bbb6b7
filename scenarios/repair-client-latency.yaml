name: hint replay and repair keep p99 latency below twice its baseline
about: >-
  Two of five nodes are down while a thousand keys are written, and return at the same time. Hint replay and
  anti-entropy repair bring them up to date under load, and p99 latency stays below twice its baseline.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 5ms } }
disk: { latency: { median: 200us, p99: 2ms } }
workload:
  clients: 16
  duration: 40s
  rate: 400/s
  keys: { count: 2000, distribution: uniform }
  mix: { read: 50, write: 50 }
  value_bytes: 500..2000
faults:
  - { at: 10s, crash: { node: n4, power: lost, down: 10s } }
  - { at: 11s, crash: { node: n5, power: lost, down: 9s } }
expect:
  lost_writes: 0
  stale_reads: 0
  missing_rows: "<= 100"
  latency:
    - { kind: read, percentile: p99, during: 0s..10s, is: "<= 10ms" }
    - { kind: read, percentile: p99, during: 21s..40s, is: "<= 16ms" }
    - { kind: write, percentile: p99, during: 21s..40s, is: "<= 18ms" }
