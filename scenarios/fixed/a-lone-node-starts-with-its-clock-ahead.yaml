name: cells with an age limit may expire when the only node starts with its clock ahead
about: >-
  The node restarts while its clock is ten seconds ahead, which it cannot tell from having been down that long. A cell
  that is kept for three seconds expires. The generator demanded that no cell is lost, although retention follows the clocks.
seed: 8
generated: true
cluster: { nodes: 1, replication: 1, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false }
network: { latency: 500us, loss: 0%, duplicate: 0% }
disk: { latency: 20us, survival: nothing }
workload:
  clients: 1
  duration: 672ms
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  keys: { count: 8 }
  operations:
    - { at: 430us, client: c0, kind: write, key: k7, bytes: 16 }
    - { at: 671.358ms, client: c0, kind: read, key: k7 }
faults:
  - { when: { message: client_reply, from: any, to: any, count: 1 }, from: 529.745ms, for: 32.746ms, clock_strobe: { node: n1, by: 10s, every: 1ms } }
  - { at: 617.204ms, crash: { node: n1, power: lost, down: 8.203ms } }
expect:
  lost_writes: 0
  stale_reads: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }

