name: a node with a full disk rejects writes, and resumes when space is free
about: >-
  A full disk is a common fault whose error paths are rarely tested. The WAL cannot grow, tables cannot be written, and
  compaction needs space before it can free any. The node must reject writes with a clear error, keep serving reads,
  lose nothing, and accept writes again once there is space, automatically or after a reopen. The other two nodes form
  the quorum meanwhile. Jepsen saw etcd and Elasticsearch corrupt themselves here; RocksDB has a dedicated error handler
  for it.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, memtable_bytes: 8192 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 40, write: 60 }
  value_bytes: 100..400
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, for: 5s, full_disk: { node: n1, room_bytes: 2000 } }
  - { at: 12s, crash: { node: n1, power: lost, down: 500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: [{ through: [n2, n3], is: ">= 95%" }]
  converged: true
