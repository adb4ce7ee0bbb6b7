name: distant coordinators keep one proposer
about: >-
  Three nodes, a round trip of 160 ms apart, write one linearizable key a few times a second. Forwarding to one proposer must outlast the
  gaps between its replies. Otherwise the nodes keep preempting each other, and light load fails more often than heavy load.
seed: 1
cluster: { nodes: 3, replication: 3, timeout: 1s }
network: { latency: 80ms }
workload:
  target: registers
  clients: 6
  duration: 80s
  rate: 8/s
  keys: { count: 1 }
  mix: { read: 30, write: 70, delete: 0 }
expect:
  lost_writes: 0
  linearizable: true
  availability: [{ kind: read, during: 5s..80s, is: ">= 85%" }]
