name: a short disk stall under light load fails no write
about: >-
  Another process saturates the storage that all three nodes share, and their syncs take 400 ms. Only a few writes are
  waiting, and all of them can finish within their timeout. A replica that treated one late write as overload would
  reject the others, although that does not make the sync any faster.
seed: 1
cluster: { nodes: 3, replication: 3 }
workload:
  clients: 4
  duration: 15s
  rate: 10/s
  keys: { count: 1000, distribution: uniform }
  mix: { write: 100 }
faults:
  - { at: 2s, for: 400ms, stalled_disk: { node: n1 } }
  - { at: 2s, for: 400ms, stalled_disk: { node: n2 } }
  - { at: 2s, for: 400ms, stalled_disk: { node: n3 } }
expect:
  availability: { during: 1s..15s, is: ">= 100%" }
  lost_writes: 0
