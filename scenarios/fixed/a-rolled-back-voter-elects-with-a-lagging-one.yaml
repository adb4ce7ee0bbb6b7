name: a voter that a witness has contradicted forms no majority with a lagging voter
about: >-
  n3 misses a metadata change. n2 returns to a snapshot from before it, while n1 is down. n3 has witnessed later writes
  of n2, so n2 knows that it was rolled back. It voted all the same, the two forked the metadata, and n1 stopped serving
  when it returned.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 10
  duration: 26s
  rate: 100/s
  target: registers
  keys: { count: 200, distribution: uniform }
  mix: { read: 50, write: 50 }
faults:
  - { at: 3s, crash: { node: n3, down: 6500ms } }
  - { at: 5s, metadata: new_epoch }
  - { at: 9s, crash: { node: n1, down: 7s } }
  - { at: 9s, restore_backup: { node: n2, taken: 2s, down: 100ms } }
expect:
  lost_writes: 0
  linearizable: true
  availability: [{ during: 23s..26s, is: ">= 90%" }]
