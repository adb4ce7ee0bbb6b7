# chitchat 0.10.0 panics when a reset delta is cut at the size of a datagram.
name: cut-reset-delta
seed: 13
cluster: { nodes: 3 }
network: { latency: { median: 500us, p99: 500us }, loss: 0.1%, duplicate: 1% }
disk: { latency: { median: 1ms, p99: 50ms } }
workload:
  clients: 7
  duration: 10s
  rate: 20/s
  timeout: 1s
  keys: 16
  value_bytes: 16..100
settings:
  all_are_seeds: "false"
  deletion_grace_period_ms: "300"
  initial_interval_ms: "500"
  liveness_predicate: "true"
  max_interval_ms: "1500"
  phi_threshold: "4"
  value_bytes_max: "30000"
actions:
  - { at: 1.643661s, node: n2, do: snapshot }
  - { at: 2.811264s, node: n1, do: snapshot }
  - { at: 2.815625s, node: n1, do: snapshot }
  - { at: 2.815671s, node: n3, do: snapshot }
  - { at: 3.261346s, node: n1, do: snapshot }
  - { at: 6.766486s, node: n2, do: snapshot }
  - { at: 7.947456s, node: n1, do: snapshot }
  - { at: 9.445219s, node: n3, do: snapshot }
  - { at: 9.570606s, node: n2, do: snapshot }
  - { at: 9.720135s, node: n3, do: snapshot }
faults:
  - { when: { node: any, operation: sync, count: 5 }, from: 8.562042s, for: 737.508ms..3.453552s, network: { latency: { median: 200ms, p99: 200ms } } }
  - { when: { node: any, operation: sync, count: 12 }, from: 3.259815s, crash: { node: n2, power: lost, down: 133.767ms..452.406ms } }
  - { at: 2.81604s, crash: { node: n3, power: kept, down: 1.6ms..1.764ms, again: { after: 139us..1.803ms, times: 3 } } }
