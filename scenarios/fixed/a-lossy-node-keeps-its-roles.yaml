name: "generated from seed 5704486"
about: >-
  A node loses most of its frames, but on its two connections in different rounds. It must be found slow.
seed: 5704486
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, feed: true }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 800us }, survival: nothing }
workload:
  clients: 12
  duration: 9s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..100
  coordinators: any
machines: [{ ordered: false }]
faults:
  - { at: 1s, drop: { from: [n3], to: [n1, n2], share: 60% } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  grey_failure: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
