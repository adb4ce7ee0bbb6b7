name: thousands of hints for one key are replayed
about: >
  Writes at `one` to a single key miss two replicas, so the coordinator keeps every version as a hint. One page then holds thousands of
  versions of that key. A replica that recursed once for each overflowed its stack.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 200us, p99: 500us } }
workload: { clients: 8, duration: 12s, rate: 600/s, keys: { count: 1, distribution: uniform }, mix: { read: 5, write: 95 }, value_bytes: 16..20, consistency: { read: one, write: one } }
faults:
  - { at: 1s, for: 9s, isolate: { node: n1 } }
expect: { converged: true }
