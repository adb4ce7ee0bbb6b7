# n1 sends a snapshot to a replication task that has just ended at a higher vote, and stops for good.
name: closed-replication
seed: 6
cluster: { nodes: 6 }
network: { latency: { median: 100us, p99: 100us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 2
  duration: 3s
  rate: 300/s
  timeout: 1s
  keys: 16
  value_bytes: 16..100
settings:
  logs_kept: "0"
  payload_entries: "4"
  snapshot_every: "10"
actions:
  - { at: 159.832ms, node: n5, do: elect }
  - { at: 345.251ms, node: n6, do: heartbeat }
  - { at: 486.27ms, node: n2, do: elect }
  - { at: 587.031ms, node: n2, do: heartbeat }
  - { at: 603.725ms, node: n1, do: elect }
  - { at: 606.268ms, node: n4, do: heartbeat }
  - { at: 627.907ms, node: n6, do: heartbeat }
  - { at: 628.817ms, node: n1, do: elect }
  - { at: 629.142ms, node: n4, do: elect }
  - { at: 630.183ms, node: n5, do: heartbeat }
  - { at: 630.224ms, node: n5, do: elect }
  - { at: 689.73ms, node: n4, do: heartbeat }
  - { at: 849.728ms, node: n5, do: heartbeat }
  - { at: 1.066898s, node: n1, do: heartbeat }
  - { at: 1.142145s, node: n3, do: elect }
  - { at: 1.23016s, node: n2, do: heartbeat }
  - { at: 1.313267s, node: n4, do: elect }
  - { at: 1.556002s, node: n2, do: heartbeat }
  - { at: 1.601473s, node: n6, do: elect }
  - { at: 2.04423s, node: n2, do: heartbeat }
  - { at: 2.173243s, node: n1, do: elect }
  - { at: 2.174075s, node: n6, do: elect }
  - { at: 2.192473s, node: n1, do: elect }
  - { at: 2.217496s, node: n6, do: heartbeat }
  - { at: 2.217511s, node: n4, do: heartbeat }
  - { at: 2.545295s, node: n2, do: heartbeat }
  - { at: 2.734217s, node: n4, do: heartbeat }
  - { at: 2.798754s, node: n4, do: elect }
  - { at: 2.875646s, node: n4, do: heartbeat }
  - { at: 2.99811s, node: n4, do: elect }
faults: []
