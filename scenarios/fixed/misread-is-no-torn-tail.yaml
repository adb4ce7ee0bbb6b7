name: a misdirected read is not taken for a torn tail
about: >-
  A read of the last WAL segment returns bytes from another offset during recovery. They look like a torn write, and
  truncating them would lose acknowledged writes.
seed: 13
cluster: { nodes: 1, replication: 1, partitions: 4, memtable_bytes: 16384, buggify: true }
buggify_sites: ["bytes in a read of the WAL"]
operator: { backups: false, reopens: true, chores: false }
workload: { clients: 2, duration: 1s, rate: 100/s, keys: { count: 40, distribution: uniform } }
faults:
  - { at: 500ms, crash: { node: n1, down: 10ms, power: kept } }
  - { at: 505ms, for: 200ms, misdirected_read: { node: n1, file: wal, share: 10% } }
expect: { lost_writes: 0 }
at_least: { read: 0, write: 0, delete: 0 }
