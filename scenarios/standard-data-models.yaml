name: data models match their reference models under faults
about: >
  Keys with TTLs, documents with indexes and migrations, and wide rows with changing retention are drawn from the seed. Every reply must
  equal that of a small reference model, while nodes crash and one loses its disk. Tombstone GC purges expired values within the run.
cluster: { nodes: 4, buggify: true, gc_grace: 4s, timeout: 1s }
models: [keys, documents, cells]
workload: { clients: 2, duration: 10s }
faults:
  - { at: 2s, crash: { node: n1, down: 1s, power: lost } }
  - { at: 6s, wipe: { node: n2 } }
expect: { lost_writes: 0, converged: true }
