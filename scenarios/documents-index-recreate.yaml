name: an index that is repeatedly dropped and recreated misses no document
about: >-
  An index is repeatedly dropped and recreated while clients write, with delays injected wherever possible. A write that
  started before its replica knew of the index must still add its entries, or be picked up by the build. Entries left by
  an older index of the same name must not be mistaken for the new one's. A migration moves values within the documents
  at the same time, and some clients compare against what they read at the old path.
seed: 2
cluster: { nodes: 3, replication: 3, partitions: 8, buggify: true }
network: { latency: { median: 1ms, p99: 20ms } }
workload:
  clients: 16
  duration: 20s
  rate: 200/s
  target: documents
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 50, delete: 10 }
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 4s..8s, crash: { node: any, power: lost, down: 100ms..500ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
