name: one disk that lies about its syncs loses no acknowledged write at quorum
about: >-
  Consumer drives and virtual disks may acknowledge a sync that they have not performed. The engine cannot detect this,
  because the bytes are readable until power fails. Only replication protects the data, within the fault budget: if one
  of three replicas loses data, every acknowledged write is still on one disk, and a read of all replicas finds it; a
  quorum read may miss it until then. Kyle Kingsbury showed such losses with lazyfs in etcd and Redis-Raft setups
  (Jepsen, 2022).
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, memtable_bytes: 1048576 }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { survival: nothing }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 40, write: 60 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 1s, for: 18s, lying_sync: { node: n2, file: wal } }
  - { at: 12s, crash: { node: n2, power: lost, down: 500ms } }
expect:
  lost_writes: 0
