name: a new disk moves while it catches up
about: >-
  A removed node joined again with an empty disk, and restarted at another address before it had replayed the metadata
  log. It took the records of its former disk for its own, and waited for ever to be told that it was not a copy.
seed: 11700
generated: true
cluster: { nodes: 7, replication: 2, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 2s, wal_segment_bytes: 8192, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a flush waits before it removes the log"
  - "a memtable is switched before it is full"
  - "a node is given a few of its hints at a time"
  - "a replica is asked twice"
  - "everything is merged though nobody asked"
  - "readers see the tables of a merge late"
  - "the cache forgets everything"
keyspaces: [{ kind: siblings, replication: 5 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 700ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 160us }, survival: everything, nodes: [{ node: n7, latency: 5ms }] }
workload:
  clients: 6
  duration: 10s
  timeout: 3s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  rate: 50/s
  keys: { count: 2, distribution: { zipf: 1.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 8.824647s, for: 2.230776s..3.417983s, clock_drift: { node: n6, by: -500ppm } }
  - { at: 4.606394s, for: 1.602475s..4.335566s, clock_drift: { node: n6, by: -500ppm } }
  - { every: 1.419668s..3s, from: 0s, until: 10s, for: 100ms..1.319668s, metadata: new_epoch }
  - { every: 1.978433s..3s, from: 0s, until: 10s, for: 100ms..1.878433s, metadata: pause_leader }
  - { when: { node: n5, operation: sync, file: wal, count: 94 }, from: 7.079502s, crash: { node: n5, power: lost, down: 10ms..500ms } }
  - { when: { node: n5, operation: sync, file: wal, count: 26 }, from: 2.16107s, crash: { node: n5, power: lost, down: 10ms..500ms } }
  - { when: { node: n6, operation: sync, file: wal, count: 90 }, from: 6.387477s, crash: { node: n6, power: lost, down: 10ms..500ms } }
expect:
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
