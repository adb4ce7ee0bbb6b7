name: popular documents stay available over slow links
about: >-
  Nothing fails, but links take 20 ms and one disk is slow. Nodes that hold no replica coordinate a skewed load. If each
  proposed for itself, they would keep preempting each other. One proposer for each partition batches the requests.
seed: 1
cluster: { nodes: 7, replication: 3, partitions: 128, timeout: 1s, gc_grace: 4s }
network: { latency: { median: 20ms, p99: 100ms } }
disk: { latency: 80us, nodes: [{ node: n5, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 9
  duration: 10s
  timeout: 2s
  target: documents
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 50, delete: 0 }
  coordinators: outsiders
expect: { lost_writes: 0, linearizable: true, converged: true, availability: ">= 99%" }
at_least: { delete: 0 }
