name: a brief forward clock jump expires no cell
about: >-
  The only node's clock is an hour ahead while retention makes its first pass, so every cell with an age limit looks expired. Cells leave
  the disk by a clock that follows a jump only after it has lasted, and the ledger finds them all.
seed: 1
cluster: { nodes: 1, replication: 1, partitions: 1 }
operator: { backups: false }
workload:
  clients: 1
  duration: 61s
  target: cells
  keys: { count: 2 }
  operations:
    - { at: 58200ms, client: c0, kind: write, key: k1, bytes: 40 }
    - { at: 59600ms, client: c0, kind: read, key: k1 }
faults:
  - { at: 58300ms, clock_step: { node: n1, by: 60m } }
  - { at: 59500ms, clock_step: { node: n1, by: -60m } }
expect: { lost_writes: 0, stale_reads: 0 }
at_least: { read: 1, write: 1 }
