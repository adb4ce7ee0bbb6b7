name: "generated from seed 1"
seed: 13
cluster: { nodes: 1 }
network: { latency: { median: 500us, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 10ms, p99: 100ms } }
workload:
  clients: 1
  duration: 100ms
  rate: 1/s
  timeout: 1s
  keys: 1
  value_bytes: 16..100
faults: []
