name: a rebuilt replica counts at local_quorum only for the sources that it read
about: >
  A write at local_quorum is on two nodes, and one of them is rebuilt from a lost disk while the other is down. The rebuilt disk
  has not read the only surviving copy, so local reads must fail until the other node is back.
seed: 1
cluster:
  nodes: 6
  replication: 6
  partitions: 16
  zones: { n1: eu/a, n2: eu/b, n3: eu/c, n4: us/a, n5: us/b, n6: us/c }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 40s
  keys: { count: 4 }
  consistency: { read: local_quorum, write: local_quorum }
  operations:
    - { at: 5s, client: c3, kind: write, key: k1, bytes: 40, through: n4 }
    - { at: 9100ms, client: c3, kind: write, key: k1, bytes: 40, through: n4 }
    - { at: 25s, client: c5, kind: read, key: k1, through: n6 }
    - { at: 26s, client: c4, kind: read, key: k1, through: n5 }
    - { at: 39s, client: c5, kind: read, key: k1, through: n6 }
faults:
  - { at: 9s, for: 1s, partition: [[n1, n2, n3], [n4, n5], [n6]] }
  - { at: 9300ms, crash: { node: n4, power: kept, down: 25s } }
  - { at: 9400ms, wipe: { node: n5, down: 2s } }
expect: { lost_writes: 0, stale_reads: 0 }
at_least: { read: 1, write: 1 }
