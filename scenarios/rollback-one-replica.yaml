name: rolling back one replica of three loses no write
about: >-
  An operator restores a machine from an old snapshot and starts it. The node has silently lost what it acknowledged
  since, including deletes, so it has old values where others have tombstones. With one of three replicas rolled back,
  every acknowledged write is still on at least one other node. Its newer timestamp must win during repair, so that no
  deleted value is resurrected. Until then, stale reads from a quorum of the restored node and a lagging one are beyond
  the fault budget and do not fail the run.
seed: 7
# A fixed ring: a metadata group would detect the old disk and rebuild it.
cluster: { nodes: 3, replication: 3, partitions: 64, metadata: false }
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
