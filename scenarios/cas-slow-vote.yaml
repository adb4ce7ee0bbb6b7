name: a slow vote is not mistaken for a lost one
about: >-
  The replicas of linearizable keys are a round trip of 160 ms apart. A read should take one round trip. A coordinator that retransmits
  sooner discards the votes in flight, and turns every read into a ballot that all replicas must sync.
seed: 1
cluster: { nodes: 3, replication: 3, timeout: 2s }
network: { latency: 80ms }
workload:
  target: registers
  clients: 6
  duration: 10s
  rate: 30/s
  timeout: 3s
  keys: { count: 200 }
expect:
  lost_writes: 0
  linearizable: true
  latency: { kind: read, percentile: p50, is: "<= 170ms" }
