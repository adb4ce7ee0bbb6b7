name: a read whose write-back is lost does not count it as stored
about: >-
  A quorum read that finds the newest version on too few replicas must write it back before returning it, or the next
  read may miss it (Attiya, Bar-Noy and Dolev, 1995). Here write-backs are dropped after a partition heals, when
  replicas differ most: all of them for half a second from the first, and then one in two. A coordinator that does not
  wait for its write-backs returns versions that later reads miss, as Dynamo-style systems with asynchronous read repair
  have done.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 20
  duration: 20s
  rate: 300/s
  keys: { count: 12, distribution: uniform }
  mix: { read: 60, write: 40 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 4s, for: 6s, partition: [[n1, n2], [n3, n4, n5]] }
  - { at: 10s, for: 5s, drop: { message: write_back, share: 50% } }
  - { when: { message: write_back, after: heal }, for: 500ms, drop: { message: write_back } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
