name: deleted keys stay deleted through crashes, flushes and compactions
about: >-
  Deleted data can be resurrected in two ways. Within a node, a compaction may drop a tombstone while an older value
  remains in a sorted run outside its inputs (RocksDB and LevelDB had this with inputs shared by two compactions).
  Between nodes, a replica that missed the delete may be read alone, or repair the others with its old value
  (Cassandra's zombies). Here a third of all operations are deletes on a few keys, memtables of a few kilobytes force
  constant flushes and compactions, and nodes lose power.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, memtable_bytes: 16384 }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1% }
disk: { latency: { median: 500us, p99: 5ms }, survival: random }
workload:
  clients: 8
  duration: 25s
  rate: 300/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 35, write: 33, delete: 32 }
  value_bytes: 100..400
  consistency: { read: quorum, write: quorum, delete: quorum }
faults:
  - { every: 2s..4s, until: 23s, crash: { node: any, power: lost, down: 200ms..1s } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  linearizable: true
  availability: ">= 70%"
  converged: true
