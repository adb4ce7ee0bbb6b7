name: the metadata group survives repeated leader crashes
about: >-
  Five nodes replicate settings with Raft. The leader loses power every few seconds, and the others elect a new one.
  Acknowledged writes survive under every later leader, because a leader needs a majority of votes, and one of those
  voters has every committed entry (Ongaro, section 3.6). Writes in flight during a crash end as unknown or are applied
  once by the next leader. Jepsen saw etcd's lock, among others, fail during such failovers.
seed: 11
cluster: { nodes: 5, replication: 3 }
disk: { latency: { median: 500us, p99: 5ms }, survival: random }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 3s..6s, for: 500ms..2s, metadata: crash_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 60%"
  converged: true
at_least: { delete: 10 }
