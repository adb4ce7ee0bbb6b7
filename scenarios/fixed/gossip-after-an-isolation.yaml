name: gossip from a node that was isolated does not mark healthy nodes as down
about: >
  n2 returns from an isolation, and tells n1 that the other nodes are down. n1 has restarted meanwhile, so it does not know that n2 was
  away. It must go on sending requests to the nodes that it has just heard from.
seed: 33
cluster: { nodes: 5, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 20s, rate: 100/s, target: registers, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 3s, metadata: new_epoch }
  - { at: 4s, for: 10s, isolate: { node: n2 } }
  - { at: 9s, wipe: { node: n1, down: 100ms } }
  - { at: 12s, restore_backup: { node: n1, taken: 2500ms, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
