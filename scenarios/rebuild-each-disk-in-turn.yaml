name: replacing all three disks in turn loses no write
about: >-
  Every node's disk is replaced in turn, each time after another node has missed writes, so some acknowledged writes are
  only on the lost disk and one other. Each new disk is rebuilt from both other replicas before it serves reads and
  before the next disk is lost. In the end no original disk remains, and no write is lost. The replica that missed
  writes is streamed first, so a rebuild that relied on one source would lose them.
seed: 3
cluster: { nodes: 3, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  target: keyspace
  clients: 12
  duration: 60s
  rate: 150/s
  keys: { count: 300, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum, delete: quorum }
faults:
  - { at: 4s, for: 5s, isolate: { node: n2 } }
  - { at: 10s, wipe: { node: n1, down: 20ms } }
  - { at: 20s, for: 5s, isolate: { node: n1 } }
  - { at: 26s, wipe: { node: n3, down: 20ms } }
  - { at: 36s, for: 5s, isolate: { node: n1 } }
  - { at: 42s, wipe: { node: n2, down: 20ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  linearizable: true
  converged: true
  availability: { during: 10s..20s, is: ">= 95%" }
