name: repeatedly failing recoveries leave no WAL segment only in the page cache
about: >-
  Half of all WAL syncs fail, and the nodes keep reopening their data. After a failed sync, the page cache shows bytes that the disk
  lacks, so recovery rewrites the segment. If that recovery fails in turn, the next one must still know that the rewrite is due.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4, memtable_bytes: 1048576 }
operator: { reopens: true, backups: false }
workload: { clients: 3, duration: 15s, rate: 30/s, keys: { count: 100, distribution: uniform }, mix: { read: 30, write: 70 } }
faults:
  - { at: 2s, for: 12s, disk_error: { node: n1, operation: sync, file: wal, share: 50% } }
  - { at: 2s, for: 12s, disk_error: { node: n2, operation: sync, file: wal, share: 50% } }
  - { at: 2s, for: 12s, disk_error: { node: n3, operation: sync, file: wal, share: 50% } }
expect: { lost_writes: 0, linearizable: true }
at_least: { read: 5, write: 15 }
