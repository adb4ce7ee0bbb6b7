name: "generated from seed 11603025"
about: >-
  Buggify made each metadata entry cost a slow sync, and the run ended while a member was still catching up. The run now waits while it does.
seed: 11603025
generated: true
cluster: { nodes: 5, replication: 2, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 2s, wal_segment_bytes: 65536, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 60m, zones: { n1: "eu/a", n2: "us/b", n3: "eu/b", n4: "eu/b", n5: "eu/a" } }
buggify_sites:
  - "Raft appends in flight"
  - "a flush makes several small tables"
  - "a flush waits before it removes the log"
  - "a lone write goes through the queue"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "a request goes to another proposer"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "an index grows by a few rows at a time"
  - "bytes in a batch of the metadata store"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of values omitted from a page of cells"
  - "candidate tables of a cleanup compaction"
  - "changes in an outbox"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of a table rewrite"
  - "milliseconds before a tombstone may be skipped"
  - "pages streamed concurrently in a lane"
  - "ranges in a page of an inventory"
  - "reads between checks of level 0"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "seconds between sweeps of all agendas"
  - "tables opened concurrently"
  - "the cache forgets everything"
keyspaces: [{ kind: wide, replication: 3 }, { kind: siblings, replication: 1 }, { kind: linearizable, replication: 3 }]
models: [documents]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 20ms, p99: 700ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: 20us, survival: random, nodes: [{ node: n2, latency: { median: 20ms, p99: 40ms } }, { node: n3, latency: { median: 5ms, p99: 25ms } }] }
workload:
  clients: 12
  duration: 18s
  timeout: 3s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  remembers: true
  rate: 200/s
  keys: { count: 2, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 80, delete: 5 }
  value_bytes: 16..4000
  coordinators: outsiders
faults:
  - { when: { message: client_put, from: any, to: any, count: 1 }, from: 0s, for: 2.756954s..3.262051s, slow_link: { from: [n3, n2, n1, n5], to: [n4], latency: { median: 100ms, p99: 100ms } } }
  - { every: 3.639694s..4.575794s, from: 0s, until: 9.5s, crash: { node: any, power: lost, down: 64.192ms..197.367ms } }
  - { at: 8.815121s, for: 2.154597s..3.774423s, slow_link: { from: [n5], to: [c3, c6, c5, c0, c1, c9, n3, c7, c8, c10, n1, n2], latency: { median: 10ms, p99: 100ms } } }
  - { at: 4.844653s, for: 1.048285s..4.463451s, slow_link: { from: [n3, n5, n2], to: [n4, n1], latency: { median: 10ms, p99: 100ms } } }
  - { at: 4.756757s, crash: { node: n2, power: lost, down: 1.413ms..1.904ms, again: { after: 94us..435us, times: 2 } } }
  - { every: 1.364199s..3s, from: 0s, until: 10s, for: 100ms..1.264199s, metadata: pause_leader }
  - { every: 1.334321s..3s, from: 0s, until: 10s, for: 100ms..1.234321s, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
