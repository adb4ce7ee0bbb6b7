name: a write that most replicas reject is not applied
about: >-
  Two of three disks are read-only for a while. A linearizable write needs two replicas to persist their votes, so it is
  rejected with both replicas' errors and is definitely not applied. An engine that failed a write accepts writes again
  only after it is reopened, so each node is restarted when its disk recovers.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 16 }
workload:
  clients: 8
  duration: 15s
  rate: 100/s
  keys: { count: 8, distribution: uniform }
  target: registers
  mix: { read: 35, write: 50, delete: 15 }
faults:
  - { at: 5s, for: 4s, read_only_disk: { node: n1 } }
  - { at: 5s, for: 4s, read_only_disk: { node: n2 } }
  - { at: 9500ms, rolling_restart: { power: kept, down: 200ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true,
          availability: [{ during: 12s..15s, is: ">= 75%" }] }
at_least: { delete: 20 }
