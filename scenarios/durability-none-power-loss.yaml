name: power loss everywhere loses acknowledged writes at durability none
about: >-
  Without a sync, an acknowledgement means only that the write is in three page caches. When all nodes lose power at
  once, replication does not help, because every copy is volatile. The scenario expects lost writes, to show the limits
  of `none`. See durability-cluster-power-loss for the same power loss at `always`, and durability-none-kill
  for a process kill at `none`.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: none, memtable_bytes: 1048576 }
# A backup just before the power loss would flush every write.
operator: { backups: false }
network: { latency: { median: 1ms, p99: 5ms } }
disk: { survival: nothing }
workload:
  clients: 6
  duration: 15s
  rate: 200/s
  keys: { count: 1000, distribution: uniform }
  mix: { read: 20, write: 80 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 10s, crash: { node: all, power: lost, down: 100ms..300ms } }
expect:
  lost_final_writes: ">= 1"
  lost_writes: ">= 1"
  linearizable: false
  converged: true
