name: a graceful shutdown leaves nothing unsynced
about: >-
  Writes are acknowledged before they are synced, each key has one replica, and a power loss discards unsynced data.
  Every node is restarted in turn, most with a graceful shutdown: the node rejects new requests, finishes those in
  flight and closes its engine. After that, powering off the machine must lose nothing.
seed: 1
cluster: { nodes: 3, replication: 1, durability: none, buggify: true }
disk: { survival: nothing }
workload:
  clients: 12
  duration: 20s
  rate: 150/s
  keys: { count: 24 }
  mix: { read: 48, write: 45, delete: 7 }
faults:
  - { at: 2s, rolling_restart: { power: kept, down: 300ms, between: 1s } }
  - { at: 8s, rolling_restart: { power: kept, down: 300ms, between: 1s } }
  - { at: 14s, rolling_restart: { power: kept, down: 300ms, between: 1s } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, availability: ">= 75%" }
