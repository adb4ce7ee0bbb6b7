name: writes wait for a stuck proposer
about: >-
  Forwarded writes do not reach n2, which still answers probes, as when one TCP connection backs off after a pause.
  Only the first write moved on to another proposer, and the others timed out.
seed: 1
cluster: { nodes: 3, replication: 3, timeout: 5s }
workload:
  target: registers
  clients: 12
  duration: 6s
  rate: 120/s
  timeout: 6s
  keys: { count: 64 }
  mix: { read: 10, write: 90, delete: 0 }
faults:
  - { at: 1s, for: 7s, drop: { message: client_metadata, from: [n1], to: [n2] } }
expect: { lost_writes: 0, linearizable: true, availability: ">= 100%" }
at_least: { read: 10, write: 100 }
