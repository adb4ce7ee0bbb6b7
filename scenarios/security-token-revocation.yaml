name: a revoked token stops working on an isolated node
about: >-
  An administrator keeps replacing a principal's token and grants, while one node is cut off for three times the revocation timeout.
  That node cannot hear of the changes, so it must stop accepting tokens when the timeout ends, and accept the newest one after healing.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
operator: { access: true, backups: false }
workload: { clients: 3, duration: 24s, rate: 40/s, mix: { read: 50, write: 50 } }
faults:
  - { at: 3s, for: 15s, partition: [[n1, n2], [n3]] }
expect: { lost_writes: 0, stale_reads: 0, recovers_within: 4s }
