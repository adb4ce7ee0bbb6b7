name: one key with twenty writers stays linearizable
about: >-
  All operations target one key, so nearly all are concurrent and replicas receive them in different orders. Timestamps
  must order them identically everywhere, a read that saw a write must make it visible to later reads, and a coordinator
  must not assign a timestamp below one that it has just read. Most anomalies in real systems were found on one hot key;
  many keys hide them.
seed: 7
cluster: { nodes: 5, replication: 5, partitions: 32 }
network: { latency: { median: 2ms, p99: 20ms }, duplicate: 1% }
workload:
  clients: 20
  duration: 15s
  rate: 150/s
  keys: { count: 1, distribution: uniform }
  mix: { read: 50, write: 40, delete: 10 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, for: 3s, isolate: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
