name: a node with a new disk votes only after it is readmitted
about: >-
  A node's disk is replaced by an empty one. The node has lost its votes and log, and could help elect a leader that
  lacks committed entries. Each disk therefore has its own id: the metadata group addresses only the disk that it knows,
  removes it from the voters, and readmits the node as a new member. Redpanda, RabbitMQ's queues and others document
  such disk loss as a way to break Raft.
seed: 18
cluster: { nodes: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { at: 6s, wipe: { node: n1, down: 1s } }
  - { at: 14s, wipe: { node: n2, down: 1s } }
  - { at: 22s, wipe: { node: n3, down: 1s } }
expect:
  lost_final_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
at_least: { delete: 10 }
