name: a disk with twice the bandwidth that compaction needs throttles no write
about: >-
  The slow-disk leveled compaction workload runs on the disk that `storm amplify sim/amplify/leveled-on-a-slow-disk.yaml
  --seeds 10` recommends, with twice the 6.5 MB/s that compaction needs. The headroom is necessary: compactions come in
  bursts, and memtable flushes share the disk queue with them.
seed: 7
cluster: { nodes: 1, memtable_bytes: 65536, memory_bytes: 16777216, compaction: leveled, durability: none }
workload:
  clients: 8
  duration: 45s
  rate: 100/s
  keys: { count: 4000, distribution: uniform }
  mix: { write: 100 }
  value_bytes: 4000
  compressible: false
faults:
  - { at: 0s, throttled_disk: { node: n1, bytes_per_second: 13000000 } }
expect:
  writes_held_back: "<= 1%"
  latency: { kind: write, percentile: p99, during: 20s..45s, is: "<= 60ms" }
  lost_writes: 0
