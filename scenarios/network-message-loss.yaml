name: every reported outcome is correct when one message in ten is lost
about: >-
  A lost request and a lost response look the same to the caller, but only in the second case was the write applied. The
  outcome reported to the client must be correct in both. A timeout reported as a failure would appear here as a phantom
  value (Scylla issue 7258), and a network error counted as an acknowledgement (MongoDB 2.4) as a lost write.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 1ms, p99: 20ms } }
workload:
  clients: 20
  duration: 20s
  rate: 150/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 45, write: 45, delete: 10 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 500ms, for: 19s, network: { loss: 10%, duplicate: 5% } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
