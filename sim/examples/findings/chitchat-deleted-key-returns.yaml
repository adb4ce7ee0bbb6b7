# A node is reset past a collected tombstone, and then takes the deleted value from a node that missed the deletion.
name: deleted-key-returns
seed: 3
cluster: { nodes: 5 }
network: { latency: { median: 500us, p99: 1ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 10ms, p99: 50ms } }
workload:
  clients: 4
  duration: 3.6s
  rate: 20/s
  timeout: 1s
  keys: 1
  value_bytes: 16..100
  idle: 1.513732s..3.513732s
settings:
  deletion_grace_period_ms: "300"
faults:
  - { when: { node: any, operation: sync, count: 11 }, from: 135.047ms, rolling_restart: { power: lost, down: 1ms..500ms, between: 368.82ms..554.463ms } }
  - { at: 1.217968s, for: 590.075ms..1.184587s, isolate: { node: any } }
  - { when: { probe: "a node is dead", node: n4, count: 3, delay: 664us }, from: 0s, crash: { node: n4, power: lost, down: 1ms } }
