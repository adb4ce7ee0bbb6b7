name: a linearizable read succeeds with time for only one round trip
about: >-
  A round trip between replicas takes more than half of the timeout. The coordinator asks again in case a message was lost, but only the
  replies to its first request can arrive in time, so they must still count.
seed: 1
cluster: { nodes: 3, replication: 3, timeout: 250ms }
network: { latency: 80ms }
workload:
  target: registers
  clients: 3
  duration: 10s
  rate: 20/s
  mix: { read: 100, write: 0, delete: 0 }
expect:
  availability: [{ kind: read, during: 5s..10s, is: "100%" }]
