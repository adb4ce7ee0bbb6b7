name: a short pause on busy links starts no retry storm
about: >-
  The links carry this load with room to spare, until one node pauses for two seconds. If a node resent each request
  that is merely queued, the copies would fill the links and cause further copies long after the pause: a metastable
  failure. Nodes ask before they resend, and refuse what they cannot serve in time, so goodput returns to that of the
  same run without the pause, although clients retry too.
seed: 1
cluster: { nodes: 3, partitions: 8 }
machines: { link: 150kB/s }
operator: { backups: false }
workload:
  clients: 12
  duration: 16s
  rate: 50/s
  target: registers
  keys: { count: 128, distribution: uniform }
  mix: { read: 20, write: 80 }
  value_bytes: 1000
  compressible: false
load: { retries: 2 }
faults:
  - { at: 2s, for: 2s, pause: { node: n1 } }
expect:
  linearizable: true
  recovery: 5s
