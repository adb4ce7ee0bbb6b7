name: a register with a backlog of writes still makes progress
about: >-
  Many clients write one linearizable key, and a request has time for only two ballots. If the oldest request always
  ran the ballot, or a coordinator competed with the proposer after each timeout, almost no ballot would finish.
seed: 1
cluster: { nodes: 3, replication: 2, timeout: 200ms }
network: { latency: 20ms }
workload:
  target: registers
  clients: 16
  duration: 15s
  rate: 60/s
  timeout: 300ms
  keys: { count: 1 }
  mix: { read: 20, write: 80, delete: 0 }
expect: { lost_writes: 0, linearizable: true, availability: ">= 45%" }
