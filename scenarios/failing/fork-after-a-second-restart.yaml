name: the majority of a metadata fork restarts before the third voter returns
about: >
  n2 and n3 have forgotten their earlier state hashes, so n1 can exchange rows with them until it hears their leader.
seed: 79
cluster: { nodes: 3, replication: 3, partitions: 8, metadata: true }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 22s, rate: 100/s, target: registers, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 3s, crash: { node: n3, down: 6500ms } }
  - { at: 5s, metadata: new_epoch }
  - { at: 9s, for: 9s, partition: [[n1], [n2, n3]] }
  - { at: 9s, restore_backup: { node: n2, taken: 2500ms, down: 100ms } }
  - { at: 12s, metadata: new_epoch }
  - { at: 15500ms, crash: { node: n2, down: 100ms } }
  - { at: 15500ms, crash: { node: n3, down: 100ms } }
  - { at: 21s, wipe: { node: n1, down: 100ms } }
expect: { converged: true }
