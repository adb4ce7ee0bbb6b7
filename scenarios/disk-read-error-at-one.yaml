name: a read at one skips a replica with a disk error
about: >-
  Every table read on n2 fails with a disk error. Reads need one response, and two other replicas have the data, but the
  error from n2 often arrives first because n2 is the local replica. An error is not a response: the read must continue
  until too few replicas remain to satisfy it. For a majority of an odd number of replicas the success and failure
  thresholds are equal, so only reads at `one` expose code that confuses them.
seed: 5
cluster: { nodes: 3, replication: 3, memtable_bytes: 8192, memory_bytes: 65536 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 15s
  rate: 300/s
  keys: { count: 600, distribution: uniform }
  mix: { read: 60, write: 40 }
  value_bytes: 100..400
  consistency: { read: one, write: all }
faults:
  - { at: 5s, for: 8s, disk_error: { node: n2, operation: read, file: table } }
expect:
  lost_writes: 0
  availability: [{ kind: read, is: ">= 99%" }]
  converged: true
