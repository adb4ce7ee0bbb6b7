# storm report cap sim/workloads/orders.yaml; `amplification` and `capacity` take the same file.
# `storm calibrate >> FILE` adds the CPU costs and the sync latency of your machine.
name: the orders of a shop
cluster:
  nodes: 3
  zones: { n1: eu/a, n2: eu/b, n3: eu/c }
network: { latency: { median: 500us, p99: 2ms } }
machines:
  link: 125MB/s
  disk: 125MB/s
  iops: 6000
  memory: 16GiB
  cores: 4
workload:
  keyspace: orders
  rate: 20k/s
  keys: { count: 50M, distribution: zipf }
  mix: { read: 60, write: 38, delete: 2 }
  value_bytes: 1kB
  compressible: 30%
targets:
  p99: 15ms
  tolerates: { zones: 1 }
  disk_space: 200GB
