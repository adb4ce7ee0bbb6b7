name: disks become slow under a steady load of hot keys
about: >-
  Syncs go from 0.5 ms to 40 ms, and stay so. Group commits can carry the load, so that is no overload.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, timeout: 1s }
network: { latency: { median: 500us, p99: 1ms } }
disk: { latency: { median: 500us, p99: 700us } }
workload:
  clients: 12
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 200/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 0, write: 100, delete: 0 }
  value_bytes: 100
  coordinators: any
faults:
  - { at: 3s, for: 7s, slow_disk: { node: n1, by: 80 } }
  - { at: 3s, for: 7s, slow_disk: { node: n2, by: 80 } }
  - { at: 3s, for: 7s, slow_disk: { node: n3, by: 80 } }
expect:
  availability: ">= 97%"
