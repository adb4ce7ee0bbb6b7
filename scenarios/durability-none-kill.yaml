name: kill -9 loses nothing even at durability none
about: >-
  Killing a process loses only its own memory: bytes already passed to the operating system stay in the page cache and
  reach the disk later. Even without syncs, killing every process at once therefore loses no acknowledged write,
  provided that each was appended to the WAL first. A database with a user-space write buffer fails this test.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, durability: none }
network: { latency: { median: 1ms, p99: 5ms } }
disk: { survival: nothing }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 40, write: 55, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 6s, crash: { node: all, power: kept, down: 100ms..500ms } }
  - { every: 2s..4s, from: 8s, until: 19s, crash: { node: any, power: kept, down: 100ms..1s } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 60%"
  converged: true
