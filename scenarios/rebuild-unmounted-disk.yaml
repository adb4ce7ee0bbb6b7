name: starting a node without its volume loses no write
about: >-
  A node starts before its disk is mounted, finds an empty directory, and is readmitted with that as its new disk. An
  operator then mounts the right disk and restarts it. The first time this happens at once, so the old disk has not been
  superseded and serves as before. The second time the new disk has been rebuilt and has acknowledged writes that the
  old one lacks, so the old disk is a stale copy and is rebuilt too.
seed: 5
cluster: { nodes: 3, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 40s
  rate: 150/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum, delete: quorum }
faults:
  - { at: 5s, for: 2s, unmount: { node: n1 } }
  - { at: 14s, for: 10s, unmount: { node: n2 } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
