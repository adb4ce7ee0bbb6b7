name: losing a zone while a node is drained loses no write
about: >-
  Three zones of two nodes each hold one replica of every key. While one node is drained, a whole zone loses power, and
  then its disks. The other two zones still form a quorum, and no write is lost.
seed: 1
cluster:
  nodes: 6
  replication: 3
  partitions: 32
  zones: { n1: a, n2: a, n3: b, n4: b, n5: c, n6: c }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 12
  duration: 40s
  rate: 200/s
  keys: { count: 100, distribution: uniform }
  mix: { read: 50, write: 50 }
faults:
  - { at: 5s, for: 25s, metadata: rebalance }
  - { at: 6s, wipe: { node: n5, down: 8s } }
  - { at: 6s, wipe: { node: n6, down: 8s } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  availability: [{ through: [n1, n2, n3, n4], is: ">= 99%" }]
