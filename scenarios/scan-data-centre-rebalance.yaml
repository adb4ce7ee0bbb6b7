name: scans stay available while data moves between data centres
about: >
  A scan reads each row of a moving partition again to confirm it. Between data centres, doing that for one row after another
  would exceed the timeout, so the rows must be confirmed concurrently.
seed: 1
cluster:
  nodes: 6
  replication: 3
  partitions: 32
  zones: { n1: eu/a, n2: eu/b, n3: us/a, n4: us/b, n5: ap/a, n6: ap/b }
network: { latency: { median: 1ms, p99: 2ms }, between_data_centres: { median: 40ms, p99: 60ms } }
workload:
  clients: 6
  duration: 40s
  rate: 60/s
  keys: { count: 300, distribution: uniform }
  read_by: scan
  mix: { read: 50, write: 50 }
  timeout: 5s
faults:
  - { at: 10s, for: 20s, metadata: rebalance }
expect:
  availability: [{ during: 2s..9s, kind: read, is: ">= 95%" }, { during: 10s..30s, kind: read, is: ">= 95%" }]
