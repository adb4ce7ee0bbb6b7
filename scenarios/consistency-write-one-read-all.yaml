name: reads at all see writes at one, and fail while a replica is down
about: >-
  This is the other extreme of R + W > N: the first replica acknowledges a write, and a read queries all replicas, so it
  cannot miss it. Readers bear the cost: while one replica of a key is down, reads of that key fail, because that
  replica may hold the only copy. Answering from the remaining two could return stale values, and must not happen.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 30
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 55, write: 45 }
  consistency: { read: all, write: one }
faults:
  - { at: 6s, crash: { node: n3, power: lost, down: 6s } }
expect:
  lost_writes: 0
  stale_reads: 0
  availability:
    - { kind: read, through: [n1, n2], during: 7s..11s, is: "<= 0%" }
    - { kind: write, through: [n1, n2], during: 7s..11s, is: ">= 95%" }
  converged: true
