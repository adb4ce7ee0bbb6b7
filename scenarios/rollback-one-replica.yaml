name: rolling back one replica of three loses no write
about: >-
  An operator restores a machine from an old snapshot and starts it. The node has silently lost what it acknowledged
  since, including deletes, so it has old values where others have tombstones. With one of three replicas rolled back,
  every acknowledged write is still on at least one other node. The others detect the old disk, and it is rebuilt from
  them, so that no deleted value is resurrected.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 12s, restore_backup: { node: n2, taken: 4s, down: 500ms } }
expect:
  lost_writes: 0
  converged: true
