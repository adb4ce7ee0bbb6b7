name: power lost in the middle of a flush loses nothing
about: >-
  A flush writes a table, then a manifest that references it, then deletes the WAL segment with the same writes, and the
  order is essential. Triggers cut the power exactly when one node syncs a manifest and when another removes a WAL
  segment. Either the WAL still has the writes, or the manifest has the table. LevelDB and its descendants have lost
  data at both points (Zheng et al., OSDI 2014; Alagappan et al., OSDI 2016).
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, memtable_bytes: 8192 }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 500us, p99: 5ms }, survival: random }
workload:
  clients: 6
  duration: 20s
  rate: 300/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..400
  consistency: { read: quorum, write: quorum }
faults:
  - { when: { node: n1, operation: sync, file: manifest, count: 3 }, from: 3s, crash: { node: all, power: lost, down: 100ms..300ms } }
  - { when: { node: n2, operation: remove, file: wal, count: 2 }, from: 8s, crash: { node: all, power: lost, down: 100ms..300ms } }
  - { when: { node: n3, operation: sync_dir, count: 2 }, from: 13s, crash: { node: all, power: lost, down: 100ms..300ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 80%"
  converged: true
