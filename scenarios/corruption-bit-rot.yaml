name: a corrupt table is never served, and its rows are read from other replicas
about: >-
  Disks silently return corrupt data: 400,000 corrupt blocks were found in 1.5 million drives over 41 months
  (Bairavasundaram et al., FAST 2008), and most distributed stores then spread the corruption or lost the data (Ganesan
  et al., "Redundancy does not imply fault tolerance", FAST 2017). Here bits flip in one node's tables. Checksums must
  detect this, the node must return an error and never wrong bytes, and the two intact replicas must keep serving as a
  quorum. Restarting the node repairs nothing and must make nothing worse.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, memtable_bytes: 8192 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 20s
  rate: 300/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 60, write: 40 }
  value_bytes: 100..400
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 8s, bit_rot: { node: n2, file: table, bytes: 40 } }
  - { at: 12s, crash: { node: n2, power: kept, down: 500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: [{ through: [n1, n3], is: ">= 95%" }]
