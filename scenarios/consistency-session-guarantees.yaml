name: a session has read-your-writes and monotonic reads at one
about: >-
  Two of five nodes are partitioned away, and clients read and write at `one`, where even a stale replica may answer.
  Each client sends the latest version of the key that it has seen and never gets an older one, which gives
  read-your-writes and monotonic reads (Terry et al., PDIS 1994). It may still miss other clients' writes.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 10
  duration: 20s
  rate: 300/s
  keys: { count: 30, distribution: { zipf: 0.99 } }
  mix: { read: 60, write: 40 }
  consistency: { read: one, write: one }
  coordinators: owners
  remembers: true
faults:
  - { at: 4s, for: 8s, partition: [[n1, n2], [n3, n4, n5]] }
expect: { monotonic_reads: 0, read_your_writes: 0, stale_reads: ">= 1", lost_writes: 0, availability: ">= 90%" }
