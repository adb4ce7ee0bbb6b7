name: at twice the disks' capacity, most of that capacity serves successful writes
about: >-
  For twenty seconds the offered load exceeds the disks' capacity. If replicas admitted writes in arrival order, each
  would spend half its time on writes that fail elsewhere or have timed out, and at twice the load goodput would
  collapse, as at the start of a metastable failure. Instead, all replicas admit the same subset of writes, chosen by
  timestamp, and reject the rest immediately so that clients can back off. Hints wait, because each would displace a
  client's write. Afterwards all writes are admitted again at once.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 64, memtable_bytes: 30000000, memory_bytes: 60000000 }
# A backup would go to the same disks, and take the capacity that the expectation counts on.
operator: { backups: false }
workload:
  clients: 500
  duration: 40s
  rate: 250/s
  keys: { count: 1000, distribution: uniform }
  value_bytes: 1000
  compressible: false
  mix: { read: 10, write: 90 }
faults:
  - { at: 4s, for: 20s, throttled_disk: { node: n1, bytes_per_second: 200000 } }
  - { at: 4s, for: 20s, throttled_disk: { node: n2, bytes_per_second: 200000 } }
  - { at: 4s, for: 20s, throttled_disk: { node: n3, bytes_per_second: 200000 } }
expect:
  lost_writes: 0
  availability:
    - { kind: write, during: 12s..24s, is: ">= 65%" }
    - { kind: write, during: 26s..40s, is: ">= 99%" }
