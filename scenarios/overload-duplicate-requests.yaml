name: an overloaded node does not reject a duplicate of a running request
about: >-
  The network duplicates half of all requests, and nodes admit only a few at a time. An overloaded node rejects a
  request as not applied, so it must detect duplicates before admission control. Otherwise it rejects the duplicate
  while the original executes, and a write reported as not applied becomes visible. The same happens if the original is
  rejected and the duplicate is admitted a moment later.
seed: 3
cluster: { nodes: 3, replication: 3, buggify: true }
network: { latency: { median: 4ms, p99: 40ms }, duplicate: 50% }
workload:
  clients: 48
  duration: 3s
  rate: 1500/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 50, write: 50 }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
