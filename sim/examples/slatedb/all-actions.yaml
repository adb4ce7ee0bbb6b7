# Each action succeeds once, with segments, a block cache and a compaction filter.
name: all-actions
workload: { clients: 2, duration: 14s, rate: 5/s }
settings:
  cache_entries: "200"
  compaction_filter: "true"
  ledger_changes: "60"
  poll_interval: "200ms"
  reader_poll_ms: "300"
  segments: "true"
actions:
  - { at: 0.5s, node: n1, do: flush_memtable }
  - { at: 0.7s, node: n1, do: snapshot }
  - { at: 0.9s, node: n1, do: checkpoint }
  - { at: 1.1s, node: n1, do: reader }
  - { at: 1.3s, node: n1, do: read_wal }
  - { at: 1.5s, node: n1, do: read_table }
  - { at: 1.7s, node: n1, do: conflict }
  - { at: 1.9s, node: n1, do: warm_cache }
  - { at: 2.1s, node: n1, do: clone }
  - { at: 2.3s, node: n1, do: collect_garbage }
  - { at: 2.6s, node: n1, do: compact }
  - { at: 3.0s, node: n1, do: filter }
  - { at: 5.0s, node: n1, do: drain_segment }
  - { at: 7.0s, node: n1, do: expire }
  - { at: 11.0s, node: n1, do: snapshot }
  - { at: 11.2s, node: n1, do: checkpoint }
  - { at: 13.0s, node: n1, do: take_over }
