name: a reply to an earlier process is ignored
about: >-
  n1 restarts twice while the other replicas are paused. They then answer the requests of both processes. If the second had reused the
  request ids of the first, it would take the earlier replies for answers about other keys.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
workload: { clients: 300, duration: 5s, rate: 200/s }
faults:
  - { at: 2s, for: 900ms, pause: { node: n2 } }
  - { at: 2s, for: 900ms, pause: { node: n3 } }
  - { at: 2s, crash: { node: n1, down: 50ms } }
  - { at: 2400ms, crash: { node: n1, down: 50ms } }
expect: { lost_writes: 0, stale_reads: 0 }
