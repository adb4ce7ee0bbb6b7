# storm report cap sim/workloads/sessions.yaml: two data centres, and a p99 below the round trip between them.
name: sessions on two continents
cluster:
  nodes: 6
  zones: { n1: eu/a, n2: eu/b, n3: eu/c, n4: us/a, n5: us/b, n6: us/c }
network:
  latency: { median: 500us, p99: 2ms }
  between_data_centres: { median: 40ms, p99: 60ms }
machines: { link: 125MB/s, disk: 250MB/s, cores: 2 }
workload:
  keyspace: sessions
  rate: 5k/s
  keys: 10M
  mix: { read: 90, write: 10 }
  value_bytes: 400
targets:
  p99: 20ms
  staleness: { after: 200ms, share: 1% }
  tolerates: { zones: 1 }
