name: a WAL segment whose sync failed is made durable even on a full disk
about: >-
  After a failed sync, the page cache has bytes that no later sync writes. Recovery usually copies the last segment.
  Without space for the copy, it must write the segment over itself before it begins the next one.
generated: true
cluster: { nodes: 1, replication: 1 }
components: [engine]
disk: { latency: 20us }
workload: { clients: 1, duration: 1s, rate: 5/s }
faults:
  - { every: 20ms, for: 10ms, disk_error: { node: n1, operation: sync, file: wal, nth: 2 } }
  - { every: 3ms, from: 100ms, for: 2.99ms, full_disk: { node: n1, room_bytes: 700 } }
expect: { lost_writes: 0 }
at_least: { read: 0, write: 0 }
