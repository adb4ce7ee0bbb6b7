name: a node with a new disk elects no leader that lacks a committed change
about: >-
  One of three nodes is partitioned away while the other two commit changes. Then one of those two loses its disk, the
  other is partitioned away, and the first returns. Two of three nodes are now connected, and neither has the changes.
  If the empty disk could vote, they would elect a leader and lose acknowledged changes. They must wait for the node
  that has them.
seed: 21
cluster: { nodes: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { at: 5s, for: 4500ms, partition: [[n1, n2], [n3]] }
  - { at: 9s, wipe: { node: n1, down: 500ms } }
  - { at: 9500ms, for: 6s, partition: [[n1, n3], [n2]] }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 40%"
  converged: true
at_least: { delete: 10 }
