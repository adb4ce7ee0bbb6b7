name: power loss tears the log and loses no acknowledged write at durability always
about: >-
  Unsynced bytes have no guarantees: at a power loss, each 512-byte sector of the WAL tail is independently kept, lost
  or torn. Durability `always` syncs before acknowledging, so that tail holds only unacknowledged writes; recovery finds
  the last valid checksum, sets the rest aside and continues. Every node crashes repeatedly, and each key has one
  replica, so replication cannot mask a loss. Every acknowledged write must be readable from the node that acknowledged
  it.
seed: 7
cluster: { nodes: 3, replication: 1, partitions: 64, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 20ms, p99: 60ms }, survival: random }
workload:
  clients: 8
  duration: 20s
  rate: 350/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 30, write: 65, delete: 5 }
  value_bytes: 16..2000
  coordinators: owners
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 500ms..1s, until: 19s, crash: { node: any, power: lost, down: 100ms..700ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 50%"
at_least: { torn_tails: 1 }
