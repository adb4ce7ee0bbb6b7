name: a Raft vote is sent only after it is synced
about: >-
  All nodes repeatedly lose power just as one of them appends to the metadata log, and unsynced data is randomly lost,
  torn or kept. Votes and entries share one record and one sync, and no message is sent before it. A node that lost its
  vote could vote twice in a term and elect two leaders. Several Raft libraries persisted term and vote separately;
  LogCabin's author lists this among the most common mistakes.
seed: 16
cluster: { nodes: 3 }
disk: { latency: { median: 1ms, p99: 20ms }, survival: random }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { when: { node: n1, operation: append, file: wal, count: 40 }, from: 3s, crash: { node: all, power: lost, down: 100ms..500ms } }
  - { when: { node: n2, operation: append, file: wal, count: 5 }, from: 9s, crash: { node: all, power: lost, down: 100ms..500ms } }
  - { when: { node: n3, operation: sync, file: wal, count: 3 }, from: 15s, crash: { node: all, power: lost, down: 100ms..500ms } }
  - { when: { node: n1, operation: append, file: wal, count: 1 }, from: 21s, crash: { node: all, power: lost, down: 100ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
at_least: { delete: 10 }
