name: links become slow under a steady load
about: >-
  All links go from 1 ms to 50 ms, and stay so. That is distance, not overload.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, timeout: 1s }
network: { latency: { median: 500us, p99: 1ms } }
disk: { latency: 500us }
workload:
  clients: 12
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 200/s
  keys: { count: 20000, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 100
  coordinators: any
faults:
  - { at: 3s, for: 7s, network: { latency: { median: 50ms, p99: 55ms } } }
expect:
  availability: ">= 95%"
