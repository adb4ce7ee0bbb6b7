name: "power is lost after each truncation"
about: >-
  The node restarts at once. It must remember the truncation that it has acknowledged, or it serves the former keyspace
  and acknowledges writes that vanish.
seed: 29
generated: true
cluster: { nodes: 1, replication: 1, partitions: 8, durability: always, timeout: 1s }
models: [keys, counters]
network: { latency: 100us }
disk: { latency: { median: 200us, p99: 5ms }, survival: nothing }
workload:
  clients: 2
  duration: 10s
  rate: 5/s
faults:
  - { when: { probe: "command: Truncate", node: n1, count: 1, delay: 250us }, from: 0s, crash: { node: n1, power: lost, down: 1ms } }
  - { when: { probe: "command: Truncate", node: n1, count: 2, delay: 500us }, from: 0s, crash: { node: n1, power: lost, down: 1ms } }
  - { when: { probe: "command: Truncate", node: n1, count: 3, delay: 750us }, from: 0s, crash: { node: n1, power: lost, down: 1ms } }
  - { when: { probe: "command: Truncate", node: n1, count: 4, delay: 1000us }, from: 0s, crash: { node: n1, power: lost, down: 1ms } }
  - { when: { probe: "command: Truncate", node: n1, count: 5, delay: 1250us }, from: 0s, crash: { node: n1, power: lost, down: 1ms } }
  - { when: { probe: "command: Truncate", node: n1, count: 6, delay: 1500us }, from: 0s, crash: { node: n1, power: lost, down: 1ms } }
expect:
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0 }
