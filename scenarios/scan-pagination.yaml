name: a paginated scan skips no key
about: >-
  Every read here is a scan, three rows per page, that continues past its key and must be as consistent as a point read.
  Each page merges pages from several partitions and replicas, which end at different keys, are shortened by tombstones,
  and diverge during a network partition. The merged page is complete only up to the end of the shortest one.
  Cassandra's indexes and views missed rows in this way (CASSANDRA-13405, CASSANDRA-8421).
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 8 }
workload:
  clients: 8
  duration: 12s
  rate: 150/s
  keys: { count: 40, distribution: uniform }
  mix: { read: 50, write: 35, delete: 15 }
  read_by: scan
faults:
  - { at: 3s, for: 3s, isolate: { node: n2 } }
  - { at: 8s, crash: { node: n3, power: lost, down: 1s } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  linearizable: true
  converged: true
