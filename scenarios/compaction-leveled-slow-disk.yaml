name: leveled compaction throttles writes on a disk that is too slow for it
about: >-
  Compaction rewrites and rereads every byte several times. Here clients write 400 kB/s, which leveled compaction
  amplifies to more than 6 MB/s on a disk that sustains 4.5 MB/s. `storm amplify
  sim/amplify/leveled-on-a-slow-disk.yaml` predicts the result: compaction falls behind until the engine stalls writes.
  It also suggests remedies, which two other scenarios test: tiered compaction reduces the stalls, and a disk with twice
  the required bandwidth removes them.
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
  - { at: 0s, throttled_disk: { node: n1, bytes_per_second: 4500000 } }
expect:
  writes_held_back: ">= 70%"
  latency: { kind: write, percentile: p50, during: 20s..45s, is: ">= 30ms" }
  lost_writes: 0
