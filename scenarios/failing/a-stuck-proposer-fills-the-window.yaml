name: writes that wait for a stuck proposer fill the admission window
about: >-
  Forwarded writes do not reach n2, which still answers probes. They move on to another proposer, but take seconds, so n1 shrinks
  its window and refuses up to 9% of the requests as overloaded. Many seeds fail.
seed: 4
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
