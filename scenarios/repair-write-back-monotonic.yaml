name: no read returns an older version than an earlier read
about: >-
  Syncs take 80 ms on two replicas, so a write reaches one replica long before a majority. A read whose quorum includes
  the fast replica sees it at once, and the next read, from the two slow ones, would see the old version although all
  quorums intersect. A read that finds a version on too few replicas therefore writes it back, and waits for a majority
  before responding (Attiya, Bar-Noy and Dolev, 1995). Reads are slower, but never contradict each other.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 80us, p99: 2ms }, nodes: [{ node: n2, latency: 80ms }, { node: n3, latency: 80ms }] }
workload:
  clients: 12
  duration: 10s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 75, write: 15, delete: 10 }
  consistency: { read: quorum, write: quorum }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 95%"
  converged: true
