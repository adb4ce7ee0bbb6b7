name: a coordinator's timestamps stay monotonic when its clock steps back
about: >-
  Each key has one replica, and clients use the other node as coordinator, which timestamps writes without seeing the
  row. When that node's clock steps back by 200 ms, wall-clock timestamps would fall below those just issued, and older
  writes would shadow new ones until the clock caught up. A hybrid logical clock prevents this by always exceeding the
  last timestamp it issued (Kulkarni et al., 2014).
seed: 7
cluster: { nodes: 2, replication: 1, partitions: 64, max_clock_offset: 500ms }
network: { latency: { median: 500us, p99: 4ms } }
workload:
  clients: 8
  duration: 15s
  rate: 400/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 50 }
  coordinators: outsiders
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 4s, clock_step: { node: n1, by: -200ms } }
  - { at: 8s, clock_step: { node: n2, by: -200ms } }
  - { at: 12s, clock_step: { node: n1, by: -200ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 95%"
