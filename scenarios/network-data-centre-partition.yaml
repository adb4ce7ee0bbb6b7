name: an isolated data centre serves its clients at local_quorum
about: >-
  Two data centres each hold three of a key's six replicas. At local_quorum both keep serving at the same latency while
  the link between them is down for ten seconds. The run also shows the cost: writes in one data centre are missing from
  reads in the other.
seed: 1
cluster:
  nodes: 6
  replication: 6
  partitions: 16
  zones: { n1: eu/a, n2: eu/b, n3: eu/c, n4: us/a, n5: us/b, n6: us/c }
network: { latency: { median: 1ms, p99: 5ms }, between_data_centres: { median: 40ms, p99: 90ms } }
workload:
  clients: 12
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 50 }
  consistency: { read: local_quorum, write: local_quorum }
faults:
  - { at: 5s, for: 10s, partition: [[n1, n2, n3], [n4, n5, n6]] }
expect:
  lost_writes: 0
  stale_reads: ">= 1"
  converged: true
  availability: [{ during: 5s..15s, is: ">= 99%" }]
  latency:
    - { kind: read, percentile: p99, is: "<= 30ms" }
    - { kind: write, percentile: p99, is: "<= 30ms" }
