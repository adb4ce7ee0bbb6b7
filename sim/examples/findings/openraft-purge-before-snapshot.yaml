# n1 purges its log for a received snapshot, and is killed before it has stored that snapshot.
name: purge-before-snapshot
seed: 21
cluster: { nodes: 4 }
network: { latency: { median: 10ms, p99: 50ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 10ms, p99: 50ms } }
workload:
  clients: 1
  duration: 70s
  rate: 300/s
  timeout: 1s
  keys: 1
  value_bytes: 16..100
  idle: 6.234229s..66.234229s
settings:
  heartbeat_ms: "50"
  lag_threshold: "200"
  logs_kept: "0"
  snapshot_chunk_bytes: "256"
  snapshot_every: "10"
actions:
  - { at: 62.060683s, node: n3, do: snapshot }
  - { at: 63.236137s, node: n1, do: snapshot }
  - { at: 64.792667s, node: n3, do: purge_log }
faults:
  - { when: { node: any, operation: sync, count: 1 }, from: 4.226656s, for: 4.218591s..4.723684s, partition: [[n4, n3], [n1, n2]] }
  - { at: 2.69844s, crash: { node: any, power: kept, down: 60.476933s, again: { after: 72.081ms..180.193ms, times: 3 } } }
