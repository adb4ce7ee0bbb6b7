name: power loss on all nodes loses the writes since the last interval sync
about: >-
  With a sync every half second, an acknowledgement means only that a quorum has the write in memory. Replication covers
  the crash of one node, but a power loss on all nodes loses everything since each node's last sync, acknowledged or
  not. Several well-known databases default to this; NATS 2.12 lost 131,418 of 930,005 acknowledged messages in this
  way. See durability-cluster-power-loss for the same failure at `always`.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: interval 500ms, memtable_bytes: 1048576 }
# A backup just before the power loss would flush every write.
operator: { backups: false }
network: { latency: { median: 1ms, p99: 5ms } }
disk: { survival: nothing }
workload:
  clients: 8
  duration: 15s
  rate: 300/s
  keys: { count: 1000, distribution: uniform }
  mix: { read: 30, write: 70 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, crash: { node: all, power: lost, down: 200ms } }
  - { at: 14500ms, crash: { node: all, power: lost, down: 200ms } }
expect:
  lost_final_writes: ">= 1"
  lost_writes: ">= 1"
  linearizable: false
  converged: true
