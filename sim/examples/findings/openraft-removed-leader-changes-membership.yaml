# A leader whose own removal is committed has not yet stepped down, and appends another membership.
name: removed-leader-changes-membership
seed: 1281
cluster: { nodes: 6 }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 10ms, p99: 100ms } }
workload:
  clients: 7
  duration: 10s
  rate: 100/s
  timeout: 1s
  keys: 4
  value_bytes: 16..100
settings:
  follower_reads: "true"
  payload_entries: "4"
  removes_nodes: "true"
actions:
  - { at: 109.859ms, node: n3, do: pause_elections }
  - { at: 850.093ms, node: n5, do: pause_elections }
  - { at: 1.682918s, node: n1, do: pause_elections }
  - { at: 2.427459s, node: n1, do: pause_ticks }
  - { at: 2.985579s, node: n4, do: pause_elections }
  - { at: 4.162539s, node: n2, do: pause_elections }
  - { at: 5.297029s, node: n6, do: pause_ticks }
  - { at: 6.968224s, node: n3, do: pause_elections }
  - { at: 8.349702s, node: n1, do: snapshot }
  - { at: 9.495121s, node: n2, do: pause_elections }
faults:
  - { when: { node: any, operation: append, count: 93 }, from: 5.201643s, crash: { node: all, power: lost, down: 1.338ms..1.625ms } }
  - { every: 3.203646s..4.283814s, from: 0s, until: 9s, crash: { node: n6, power: lost, down: 317.006ms..1.180697s } }
  - { at: 2.985867s, for: 3.126335s..3.789497s, slow_disk: { node: n3, by: 2 } }
  - { at: 181.888ms, rolling_restart: { power: kept, down: 80.017ms, between: 81.173ms } }
  - { when: { probe: "a follower serves a read", node: n2, count: 1, delay: 286us }, from: 0s, crash: { node: n2, power: lost, down: 7ms } }
