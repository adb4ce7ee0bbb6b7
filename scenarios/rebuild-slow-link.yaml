name: a rebuild finishes over a slow link
about: >
  A lost disk is rebuilt over a link so slow that one page takes longer than the first timeout. With a fixed timeout the same page
  would be requested forever, so the timeout must grow until the transfer makes progress.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 3
  duration: 130s
  keys: { count: 4 }
  operations:
    - { at: 2s, client: c0, kind: write, key: k1, bytes: 250000, through: n1 }
    - { at: 125s, client: c1, kind: read, key: k2, through: n2 }
faults:
  - { at: 5s, wipe: { node: n3, down: 500ms } }
  - { at: 4s, for: 126s, capacity: { from: [n1], to: [n3], bytes_per_second: 100000 } }
  - { at: 120s, for: 9s, isolate: { node: n1 } }
expect: { availability: [{ kind: read, is: ">= 100%" }] }
at_least: { read: 0, write: 1 }
