name: a coordinator with a stalled disk writes through the other replicas
about: >-
  A coordinator reads its local version of a key before it timestamps a write. If its disk stalls, that read must not
  block the write: the other two replicas are a quorum, and its clock is known to be synchronized. Cassandra's
  coordinators never read before writing, and so depend on unchecked clocks. A coordinator that waited for its own disk
  would be unavailable needlessly. Reads through it must also continue.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 64, memtable_bytes: 16384, memory_bytes: 65536 }
workload:
  clients: 60
  duration: 20s
  rate: 300/s
  keys: { count: 4000, distribution: uniform }
  value_bytes: 500..1000
  compressible: false
  mix: { read: 50, write: 50 }
faults:
  - { at: 10s, for: 6s, stalled_disk: { node: n1 } }
expect:
  availability:
    - { kind: read, during: 10s..15s, through: [n1], is: ">= 95%" }
    - { kind: write, during: 10s..15s, through: [n2, n3], is: ">= 95%" }
    - { kind: write, during: 10s..15s, through: [n1], is: ">= 95%" }
