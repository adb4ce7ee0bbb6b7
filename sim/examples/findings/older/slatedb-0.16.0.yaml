# In SlateDB 0.16.0, a descending scan visits the tables of a sorted run from first to last.
name: descending-scan-out-of-order
seed: 13
cluster: { nodes: 1 }
network: { latency: { median: 500us, p99: 500us }, loss: 0.1%, duplicate: 1% }
disk: { latency: { median: 1ms, p99: 50ms } }
workload:
  clients: 7
  duration: 10s
  rate: 20/s
  timeout: 1s
  keys: 16
  value_bytes: 16..100
settings:
  aligned_blocks: "true"
  backpressure: "true"
  block_kib: "1"
  bytes_to_fetch: "1000"
  compaction_filter: "true"
  compactor: "separate"
  compression_codec: "Snappy"
  enable_experimental_incremental_compaction: "true"
  enable_trivial_move: "true"
  flush_at_close: "none"
  flush_interval: "10ms"
  gc_interval: "2s"
  gc_min_age: "10s"
  include_size_threshold: "1.5"
  l0_max_ssts: "64"
  l0_max_ssts_per_key: "64"
  l0_sst_size_bytes: "20000"
  ledger_changes: "60"
  max_compaction_sources: "4"
  max_concurrent_compactions: "1"
  max_subcompactions: "1"
  min_compaction_sources: "2"
  poll_interval: "200ms"
  scan_by_recency: "true"
  seek_after_next: "true"
  segments: "true"
  sorted_run_consolidation_threshold: "2"
  store_latency_ms: "1"
  wal_enabled: "false"
  wal_store: "true"
actions:
  - { at: 2.230961s, node: n1, do: conflict }
  - { at: 3.261346s, node: n1, do: drain_segment }
  - { at: 9.445219s, node: n1, do: drain_segment }
faults:
  - { at: 2.23133s, crash: { node: n1, power: kept, down: 194.433ms..254.667ms } }
  - { when: { node: any, operation: append, count: 17 }, from: 5.596446s, for: 574.62ms..4.411658s, pause: { node: any } }
  - { when: { node: any, operation: sync, count: 2 }, from: 0s, for: 1.555441s..1.573372s, pause: { node: n1 } }
  - { when: { node: any, operation: append, count: 1 }, from: 8.682189s, crash: { node: n1, power: lost, down: 1.776545s..2.287106s } }
