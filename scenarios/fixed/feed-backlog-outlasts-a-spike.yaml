name: a feed's backlog does not outlast a spike of large writes
about: >-
  Admission lets in what the links carry, but the feed then sends each row many more times. Five seconds after the spike,
  the steady load must be served again.
cluster: { nodes: 3, partitions: 8, timeout: 2s }
machines: { link: 2MB/s }
operator: { backups: false, feed: true }
workload: { clients: 16, duration: 24s, rate: 10/s, timeout: 3s, target: registers, keys: { count: 400, distribution: uniform }, mix: { write: 100 }, value_bytes: 100 }
load: { spikes: [{ during: 1s..11s, rate: 150/s }], large_values: { share: 10%, bytes: 100kB } }
expect: { recovery: 5s }
