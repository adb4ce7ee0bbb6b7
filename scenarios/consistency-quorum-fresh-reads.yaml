name: quorum reads stay fresh while two nodes of five are cut off
about: >-
  With W + R > N, two of three replicas store each write and two answer each read, so at least one has the latest value.
  Each key is served on the side with two of its three replicas, and the other side rejects requests. In
  consistency-one-stale-reads the same partition causes stale reads; here it costs availability instead, and
  only for clients on a key's minority side.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0.1%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 2ms } }
workload:
  clients: 10
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, for: 10s, partition: [[n1, n2], [n3, n4, n5]] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
