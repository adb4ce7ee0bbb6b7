name: intact blocks leave quarantine while another replica is down
about: >-
  While n1 is down, n3 misreads its tables for a while and quarantines intact blocks. Rebuilding them needs n1. n3 must keep rechecking
  the blocks while it waits, because no quorum can read their keys until it releases them.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8, memtable_bytes: 16384, memory_bytes: 262144 }
workload: { clients: 6, duration: 16s, rate: 100/s, keys: { count: 128 }, value_bytes: 16..4000 }
faults:
  - { at: 3s, crash: { node: n1, down: 12500ms } }
  - { at: 7s, for: 1500ms, misdirected_read: { node: n3, file: table } }
expect:
  lost_writes: 0
  availability: [{ kind: read, through: [n2, n3], during: 11s..14s, is: ">= 99%" }]
