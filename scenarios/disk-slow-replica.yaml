name: a replica with a slow disk does not slow quorum operations
about: >-
  The coordinator sends to three replicas and responds once two have answered. One replica with a disk a thousand times
  slower should therefore affect neither median nor p99 latency through the other nodes. A coordinator fails this test
  if it waits for all replicas, or queues fast replicas behind the slow one. Timeouts do not detect this gray failure.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 4ms } }
disk: { latency: { median: 80us, p99: 2ms } }
workload:
  clients: 9
  duration: 20s
  rate: 150/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 60, write: 40 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, for: 10s, slow_disk: { node: n3, by: 1000 } }
expect:
  stale_reads: 0
  linearizable: true
  latency:
    - { kind: read, percentile: p99, through: [n1, n2], during: 5s..15s, is: "<= 30ms" }
    - { kind: write, percentile: p99, through: [n1, n2], during: 5s..15s, is: "<= 40ms" }
  availability:
    - { through: [n1, n2], is: ">= 99%" }
  converged: true
