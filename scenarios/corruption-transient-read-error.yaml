name: a transient read error leaves no block in quarantine
about: >-
  For a while reads of table files return too few bytes, so a scrub quarantines blocks that are intact. No other replica could rebuild
  them. The node reads them again, and serves them once the fault is over.
seed: 1
cluster: { nodes: 1, replication: 1, partitions: 1 }
workload: { clients: 4, duration: 20s, rate: 60/s, keys: { count: 500, distribution: uniform }, mix: { read: 40, write: 60 } }
faults:
  - { at: 12s, for: 6s, short_read: { node: n1, file: table } }
expect: { lost_writes: 0, stale_reads: 0, availability: [{ during: 19s..20s, is: ">= 100%" }] }
