name: tiered compaction keeps up on a disk that is too slow for leveled
about: >-
  The workload and slow disk on which leveled compaction falls behind, with the first change that `storm amplify`
  recommends: tiered compaction. It merges four sorted runs at a time, which halves write amplification. `storm amplify
  sim/amplify/tiered-on-a-slow-disk.yaml` predicts that two thirds of the disk's bandwidth suffice. Most writes now
  proceed at once, and the rest stall briefly while a large compaction saturates the disk.
seed: 7
cluster: { nodes: 1, memtable_bytes: 65536, memory_bytes: 16777216, compaction: tiered, durability: none }
workload:
  clients: 8
  duration: 45s
  rate: 100/s
  keys: { count: 4000, distribution: uniform }
  mix: { write: 100 }
  value_bytes: 4000
  compressible: false
faults:
  - { at: 0s, throttled_disk: { node: n1, bytes_per_second: 4500000 } }
expect:
  writes_held_back: "<= 50%"
  latency: { kind: write, percentile: p50, during: 20s..45s, is: "<= 15ms" }
  lost_writes: 0
