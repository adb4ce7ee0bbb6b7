name: a network that duplicates, reorders and loses frames changes no answer
about: >-
  The network may duplicate, delay, reorder or drop any frame. Here a fifth of all frames arrive twice, and delays vary
  enough to reorder frames constantly. Writes carry timestamps, so a duplicate or late write has no effect; responses
  carry request ids, so a late one matches no other request. Clients use remote coordinators, so their requests are
  duplicated too: executing the second copy of a write would give it a newer timestamp and undo the writes in between.
  Latency may change, but results must not.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 2ms, p99: 120ms }, loss: 0.5%, duplicate: 20% }
workload:
  clients: 8
  duration: 20s
  rate: 200/s
  keys: { count: 8, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 45, delete: 5 }
  coordinators: outsiders
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 8s, for: 4s, network: { duplicate: 60%, loss: 2% } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 90%"
  converged: true
