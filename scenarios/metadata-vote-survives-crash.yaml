name: a Raft vote survives a crash
about: >-
  Message delays are as long as an election, so several candidates request votes in one term, while nodes frequently
  lose power and restart at once. A node that voted and restarted is asked again in the same term. Unless the vote was
  synced with the term, two candidates win a majority and write divergent logs (the first rule of figure 2 in the Raft
  paper).
seed: 24
cluster: { nodes: 5, replication: 3, timeout: 4s }
disk: { latency: { median: 500us, p99: 5ms }, survival: random }
workload:
  target: settings
  clients: 6
  duration: 60s
  timeout: 5s
  rate: 60/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { at: 3s, for: 42s, network: { latency: { median: 150ms, p99: 900ms } } }
  - { every: 60ms..300ms, from: 3s, until: 45s, crash: { node: any, power: lost, down: 1ms..10ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
at_least: { read: 50, write: 50, delete: 5 }
