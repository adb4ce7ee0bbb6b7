# After a merged row, a scan has read one entry ahead. `seek` discards that entry, even if it is at or after the target.
name: seek-skips-row
seed: 12
cluster: { nodes: 1 }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 1ms } }
workload:
  clients: 6
  duration: 2.7s
  rate: 20/s
  timeout: 1s
  keys: 4
  value_bytes: 16..100
settings:
  ledger_changes: "10"
  max_subcompactions: "1"
  min_compaction_sources: "2"
  min_filter_keys: "0"
  object_store_max_retries: "1"
  scan_by_recency: "true"
  seek_after_next: "true"
  segments: "true"
  sorted_run_consolidation_threshold: "2"
  store_latency_ms: "1"
  wal_store: "true"
  worker_heartbeat_timeout: "3s"
faults:
  - { at: 2.243613s, crash: { node: n1, power: lost, down: 53.588ms..66.569ms } }
