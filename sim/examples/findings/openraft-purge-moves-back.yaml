# A purge that was asked for is postponed, and the next snapshot schedules an earlier one.
name: purge-moves-back
seed: 576
cluster: { nodes: 5 }
network: { latency: { median: 10ms, p99: 100ms }, loss: 2%, duplicate: 0% }
disk: { latency: { median: 10ms, p99: 50ms } }
workload:
  clients: 5
  duration: 5s
  rate: 100/s
  timeout: 1s
  keys: 1
  value_bytes: 16..100
settings:
  purge_batch_size: "16"
  snapshot_every: "10"
actions:
  - { at: 3.012304s, node: n5, do: snapshot }
  - { at: 3.012447s, node: n4, do: snapshot }
  - { at: 4.94638s, node: n1, do: purge_log }
faults:
  - { at: 3.012676s, for: 2.302037s..3.180813s, slow_disk: { node: any, by: 10 } }
