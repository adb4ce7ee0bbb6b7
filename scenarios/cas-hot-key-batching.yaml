name: a hot key is served in batches
about: >-
  Twenty clients send 600 requests a second for one linearizable key through five nodes. The nodes forward them to one replica, which
  decides many in each ballot. About half of the writes are conditional, and fail their condition.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 20, duration: 2s, rate: 600/s, target: registers, keys: { count: 1, distribution: uniform }, mix: { read: 50, write: 50 } }
expect:
  linearizable: true
  availability: [{ kind: read, is: ">= 95%" }, { kind: write, is: ">= 45%" }]
  latency: [{ kind: read, percentile: p99, is: "<= 200ms" }]
at_least: { read: 400, write: 200 }
