name: "generated from seed 11601329"
about: >-
  On a slow network, no page could read 128 shards twice and pass the barrier within its timeout. The barrier now begins after the first round.
seed: 11601329
generated: true
cluster: { nodes: 5, replication: 2, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a node has room for few requests"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a read asks all replicas"
  - "a replica refuses although it has room"
  - "a row is written back to those who hold it too"
  - "a sweep stalls before it deletes a claim"
  - "a transaction waits before its commit"
  - "a transaction's coordinator is taken for dead"
  - "bytes in a batch of the metadata store"
  - "bytes worth reclaiming"
  - "changes in an append to a feed"
  - "clients write while entries of an index are added"
  - "everything is merged though nobody asked"
  - "indexes change while a document is written"
  - "items of a batch run concurrently"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "replicas are asked in another order"
  - "requests awaiting late replies"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows in a step of a reverse read"
  - "seconds between sweeps of all agendas"
  - "tables that a compaction output overlaps"
  - "tombstones before a scan skips them"
keyspaces: [{ kind: wide, replication: 3 }]
models: [cells, counters, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 3
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  races: true
  read_all_one_in: 4
  rate: 100/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 90, write: 10, delete: 20 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 115.445ms, for: 735.437ms..4.833849s, network: { latency: { median: 20ms, p99: 100ms }, duplicate: 5% } }
  - { at: 6.082224s, crash: { node: n2, power: kept, down: 1.096ms..1.312ms, again: { after: 96us..184us, times: 1 } } }
  - { at: 3.982217s, for: 712.983ms..945.339ms, network: { latency: { median: 1ms, p99: 5ms }, loss: 5%, duplicate: 5% } }
  - { when: { node: n1, operation: sync, file: wal, count: 1 }, from: 3.326152s, for: 671.671ms..1.281723s, network: { loss: 30% } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
