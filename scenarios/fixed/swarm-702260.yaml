name: "what seed 702260 draws"
about: >-
  Cluster, workload and faults are drawn from the seed; what is expected follows from levels, damage and
  clocks.
seed: 702260
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a memtable is switched before it is full"
  - "a node is of a newer build, and adds to its messages"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "a replica is asked twice"
  - "everything is merged though nobody asked"
  - "readers see the tables of a merge late"
  - "the cache forgets everything"
  - "the log goes on in a new segment early"
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: 20ms, loss: 0.1%, duplicate: 5% }
disk: { latency: { median: 1ms, p99: 2ms }, survival: random, nodes: [{ node: n3, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 6
  duration: 10s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 3.554897s, for: 1.419184s..1.627709s, clock_drift: { node: n1, by: -500ppm } }
  - { when: { node: n1, operation: rename, count: 2 }, from: 9.442603s, for: 1.266151s..1.33051s, lying_sync: { node: n1, file: table, share: 20% } }
  - { at: 7.735099s, for: 486.073ms..659.674ms, throttled_disk: { node: n2, bytes_per_second: 100000 } }
  - { at: 988.892ms, for: 1.139128s..1.456043s, lying_sync: { node: n1, file: table } }
  - { at: 6.797561s, for: 1.389039s..1.66423s, clock_drift: { node: n2, by: 500ppm } }
  - { when: { node: any, operation: sync, count: 20 }, from: 4.862067s, for: 712.648ms..729.933ms, clock_drift: { node: n2, by: 500ppm } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
