name: transactions beside changes of their keyspaces
about: Transactions stall while unique indexes, feeds and migrations come and go.
seed: 51
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true }
buggify_sites: ["a transaction stalls before one of its intents", "a migration looks at a few documents at a time"]
operator: { backups: false }
models: [transactions]
workload: { duration: 4s, rate: 2/s, clients: 1 }
expect: { lost_writes: 0 }
at_least: { read: 0, write: 0, delete: 0 }
