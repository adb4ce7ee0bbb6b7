name: concurrent writes and flushes on several threads lose no write
about: >-
  Each write fills a memtable, so that writers and flushes replace what readers see hundreds of times a second. With `--real` they do so
  on several threads at once, and whoever replaces what another has just put in loses writes.
cluster: { nodes: 3, replication: 3, partitions: 16, durability: none, memtable_bytes: 8192 }
workload: { clients: 32, duration: 60s, rate: 1000/s, keys: { count: 64 }, mix: { read: 10, write: 90 }, value_bytes: 8000 }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
