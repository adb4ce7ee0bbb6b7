name: a write that one replica stored and two refused is unknown, not failed
about: >-
  The node with the fast clock is a replica of the key: it accepts its own timestamp and stores the write, and the other
  two reject it. The write has no quorum, so it is not acknowledged. It may still be read and spread, so it must be
  reported as unknown and never as not applied. Its later effects do not fail the run: once spread by read repair, the
  future version shadows correctly timestamped writes until clocks catch up. One write in hundreds is even acknowledged,
  because read repair reached a second replica first.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128, max_clock_offset: 500ms }
network: { latency: { median: 1ms, p99: 10ms } }
clocks:
  - { node: n5, skew: 1s }
workload:
  clients: 10
  duration: 15s
  rate: 200/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 45, write: 45, delete: 10 }
  coordinators: owners
  consistency: { read: quorum, write: quorum }
expect:
  availability:
    - { kind: read, is: ">= 99%" }
    - { kind: write, through: [n5], is: "<= 1%" }
  converged: true
