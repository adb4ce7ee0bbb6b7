name: reads at one see writes at all, which fail while a replica is down
about: >-
  This is one extreme of R + W > N: every replica stores every write, so a read of any single replica is fresh. Writers
  bear the cost: while one replica of a key is down, writes to that key fail, and reads continue. See
  consistency-write-one-read-all for the other extreme. Cassandra calls these levels ALL and ONE.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 30
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 55, write: 45 }
  consistency: { read: one, write: all }
faults:
  - { at: 6s, crash: { node: n3, power: lost, down: 6s } }
expect:
  lost_writes: 0
  stale_reads: 0
  availability:
    - { kind: write, through: [n1, n2], during: 7s..11s, is: "<= 0%" }
    - { kind: read, through: [n1, n2], during: 7s..11s, is: ">= 95%" }
  converged: true
