name: timestamps of one coordinator rise although its clock steps back
about: >-
  With `order: clock`, the one node that holds no copy of the key coordinates all writes, and knows none of its versions. Every
  clock steps back by less than the maximum offset. A write must still supersede the earlier ones of that node.
seed: 1
cluster: { nodes: 4, replication: 3, order: clock }
workload:
  target: keyspace
  duration: 2s
  keys: { count: 1 }
  coordinators: outsiders
faults:
  - { at: 1s, clock_skew: { node: n1, by: -200ms } }
  - { at: 1s, clock_skew: { node: n2, by: -200ms } }
  - { at: 1s, clock_skew: { node: n3, by: -200ms } }
  - { at: 1s, clock_skew: { node: n4, by: -200ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
at_least: { read: 50, write: 50 }
