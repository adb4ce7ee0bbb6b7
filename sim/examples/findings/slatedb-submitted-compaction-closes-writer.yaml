# A submitted compaction is stored before one that the scheduler named a millisecond earlier. The compactor fails, and the writer closes.
name: submitted-compaction-closes-writer
seed: 80
cluster: { nodes: 1 }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 100us, p99: 100us } }
workload:
  clients: 3
  duration: 300ms
  rate: 100/s
  timeout: 1s
  keys: 16
  value_bytes: 1000..100000
settings:
  cache_entries: "4"
  l0_max_ssts: "64"
  l0_max_ssts_per_key: "64"
  l0_sst_size_bytes: "20000"
  ledger_changes: "60"
  max_concurrent_compactions: "1"
  max_fetch_tasks: "1"
  max_subcompactions: "1"
  min_compaction_sources: "2"
  poll_interval: "200ms"
  reader_poll_ms: "300"
  skip_wal_replay: "true"
  sorted_run_consolidation_threshold: "2"
  store_latency_ms: "1"
  wal_enabled: "false"
  wal_store: "true"
  worker_heartbeat_timeout: "3s"
actions:
  - { at: 217.006ms, node: n1, do: filter }
  - { at: 217.023ms, node: n1, do: collect_garbage }
  - { at: 220.856ms, node: n1, do: filter }
faults: []
