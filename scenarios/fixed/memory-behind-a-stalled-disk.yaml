name: memory stays level behind a stalled disk
about: >-
  The disk of n3 stalls for 21 seconds. Writes that wait for a read, or for another write of their key, must not pile up.
seed: 2
cluster: { nodes: 3, replication: 3, partitions: 16, memory_bytes: 16MiB, memtable_bytes: 4MiB }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 40
  duration: 24s
  rate: 15/s
  keys: { count: 40, distribution: uniform }
  value_bytes: 512KiB..1MiB
  mix: { read: 20, write: 80 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 1s, for: 21s, stalled_disk: { node: n3 } }
at_least: { read: 20, write: 80 }
expect:
  memory: "<= 48MiB"
  lost_writes: 0
  stale_reads: 0
  converged: true
