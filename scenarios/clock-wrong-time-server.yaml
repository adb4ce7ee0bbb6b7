name: a wrong time server stops no write
about: >-
  All clocks jump an hour ahead for six seconds, and one node restarts meanwhile. The running nodes ignore the jump, and the restarted
  one takes their time. No timestamp lies in the future, so every key can be written during the jump and after it.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4, gc_grace: 4s }
workload: { clients: 6, duration: 14s, rate: 60/s, keys: { count: 20, distribution: uniform }, mix: { read: 30, write: 60, delete: 10 } }
faults:
  - { at: 2s, for: 6s, clock_skew: { node: n1, by: 3600s } }
  - { at: 2s, for: 6s, clock_skew: { node: n2, by: 3600s } }
  - { at: 2s, for: 6s, clock_skew: { node: n3, by: 3600s } }
  - { at: 4s, crash: { node: n2, power: kept, down: 100ms } }
expect:
  lost_writes: 0
  linearizable: true
  availability: [{ during: 2s..4s, is: ">= 95%" }, { during: 7s..14s, is: ">= 95%" }]
at_least: { delete: 50 }
