# Fires every rule of alerts.yaml on the series of a three-node cluster: `promtool test rules alerts.test.yaml`.
# Each check lists all alerts that fire at its time, so a rule that fires too early or on a healthy node fails too.
# A series has one value a minute: `1x9` is ten times 1, `0+60x9` rises by 60, and `_` is a failed scrape.
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: n3 is down under a light write load
    interval: 1m
    input_series:
      - { series: 'up{job="stormglass", instance="n1:8101"}', values: '1x60' }
      - { series: 'up{job="stormglass", instance="n2:8101"}', values: '1x60' }
      - { series: 'up{job="stormglass", instance="n3:8101"}', values: '1x4 0x55' }
      - { series: 'stormglass_hints_bytes{job="stormglass", instance="n1:8101", for="n3"}', values: '_x5 640+640x55' }
      - { series: 'stormglass_hints_bytes{job="stormglass", instance="n2:8101", for="n3"}', values: '_x5 320+320x55' }
      - { series: 'stormglass_hints_beyond_room_total{job="stormglass", instance="n1:8101"}', values: '0x50 10+10x9' }
      - { series: 'stormglass_hints_beyond_room_total{job="stormglass", instance="n2:8101"}', values: '0x60' }
      - { series: 'stormglass_hints_beyond_room_total{job="stormglass", instance="n3:8101"}', values: '0x4 stale' }
    promql_expr_test:
      - expr: &firing ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassNodeDown", alertstate="firing", severity="critical", job="stormglass", instance="n3:8101"}' }
      - expr: *firing
        eval_time: 60m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassNodeDown", alertstate="firing", severity="critical", job="stormglass", instance="n3:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassHintsPile", alertstate="firing", severity="warning", job="stormglass", for="n3"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassHintsDropped", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }

  - name: n1 is cut off, briefly and then for good
    interval: 1m
    input_series:
      - { series: 'stormglass_partitions_without_quorum{job="stormglass", instance="n1:8101"}', values: '0 64 0x7 64x10' }
      - { series: 'stormglass_partitions_without_quorum{job="stormglass", instance="n2:8101"}', values: '0x20' }
      - { series: 'stormglass_partitions_without_quorum{job="stormglass", instance="n3:8101"}', values: '0x20' }
      - { series: 'stormglass_metadata_has_leader{job="stormglass", instance="n1:8101"}', values: '1 0 1x7 0x10' }
      - { series: 'stormglass_metadata_has_leader{job="stormglass", instance="n2:8101"}', values: '1x20' }
      - { series: 'stormglass_metadata_has_leader{job="stormglass", instance="n3:8101"}', values: '1x20' }
      - { series: 'stormglass_operations_ok_total{job="stormglass", instance="n1:8101"}', values: '0+6000x9 54000x10' }
      - { series: 'stormglass_operations_ok_total{job="stormglass", instance="n2:8101"}', values: '0+6000x20' }
      - { series: 'stormglass_operations_ok_total{job="stormglass", instance="n3:8101"}', values: '0+6000x20' }
      - { series: 'stormglass_operations_unknown_total{job="stormglass", instance="n1:8101"}', values: '0x9 600+600x10' }
      - { series: 'stormglass_operations_unknown_total{job="stormglass", instance="n2:8101"}', values: '0+1x20' }
      - { series: 'stormglass_operations_unknown_total{job="stormglass", instance="n3:8101"}', values: '0+1x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassQuorumLost", alertstate="firing", severity="critical", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassNoMetadataLeader", alertstate="firing", severity="critical", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassUnknownOutcomes", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }

  - name: the disk of n2 hangs, fails and recovers
    interval: 1m
    input_series:
      - { series: 'stormglass_disk_stalled_seconds{job="stormglass", instance="n1:8101"}', values: '0.002x90' }
      - { series: 'stormglass_disk_stalled_seconds{job="stormglass", instance="n2:8101"}', values: '0x4 20 80 140 0x82' }
      - { series: 'stormglass_disk_stalled_seconds{job="stormglass", instance="n3:8101"}', values: '0.002x90' }
      - { series: 'stormglass_engine_accepts_writes{job="stormglass", instance="n1:8101"}', values: '1x90' }
      - { series: 'stormglass_engine_accepts_writes{job="stormglass", instance="n2:8101"}', values: '1x4 0x4 1x80' }
      - { series: 'stormglass_engine_accepts_writes{job="stormglass", instance="n3:8101"}', values: '1x90' }
      - { series: 'stormglass_reopenings_total{job="stormglass", instance="n1:8101"}', values: '0x90' }
      - { series: 'stormglass_reopenings_total{job="stormglass", instance="n2:8101"}', values: '0x9 1x80' }
      - { series: 'stormglass_reopenings_total{job="stormglass", instance="n3:8101"}', values: '0x90' }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassNoWrites", alertstate="firing", severity="critical", job="stormglass", instance="n2:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassDiskHung", alertstate="firing", severity="critical", job="stormglass", instance="n2:8101"}' }
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassDiskFailed", alertstate="firing", severity="warning", job="stormglass", instance="n2:8101"}' }
      - expr: *firing
        eval_time: 90m
        exp_samples: []

  - name: the disk of n1 fills up
    interval: 1m
    input_series:
      - { series: 'stormglass_disk_capacity_bytes{job="stormglass", instance="n1:8101"}', values: '1e11x30' }
      - { series: 'stormglass_disk_capacity_bytes{job="stormglass", instance="n2:8101"}', values: '1e11x30' }
      - { series: 'stormglass_disk_capacity_bytes{job="stormglass", instance="n3:8101"}', values: '1e11x30' }
      - { series: 'stormglass_disk_available_bytes{job="stormglass", instance="n1:8101"}', values: '2e10x4 1e10x19 4e9x5' }
      - { series: 'stormglass_disk_available_bytes{job="stormglass", instance="n2:8101"}', values: '5e10x30' }
      - { series: 'stormglass_disk_available_bytes{job="stormglass", instance="n3:8101"}', values: '5e10x30' }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassDiskSpaceLow", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassDiskSpaceLow", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassDiskAlmostFull", alertstate="firing", severity="critical", job="stormglass", instance="n1:8101"}' }

  - name: a block of n1 heals, and one of n2 does not
    interval: 1m
    input_series:
      - { series: 'stormglass_corrupt_blocks{job="stormglass", instance="n1:8101"}', values: '0x4 1 0x14' }
      - { series: 'stormglass_corrupt_blocks{job="stormglass", instance="n2:8101"}', values: '0x4 1x15' }
      - { series: 'stormglass_corrupt_blocks{job="stormglass", instance="n3:8101"}', values: '0x20' }
      - { series: 'stormglass_blocks_healed_total{job="stormglass", instance="n1:8101"}', values: '0x5 1x14' }
      - { series: 'stormglass_blocks_healed_total{job="stormglass", instance="n2:8101"}', values: '0x20' }
      - { series: 'stormglass_blocks_healed_total{job="stormglass", instance="n3:8101"}', values: '0x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassBlocksHealed", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassCorruption", alertstate="firing", severity="critical", job="stormglass", instance="n2:8101"}' }

  - name: the rebuild of n3 gets stuck
    interval: 1m
    input_series:
      - { series: 'stormglass_rebuilding{job="stormglass", instance="n1:8101"}', values: '0x40' }
      - { series: 'stormglass_rebuilding{job="stormglass", instance="n2:8101"}', values: '0x40' }
      - { series: 'stormglass_rebuilding{job="stormglass", instance="n3:8101"}', values: '1x40' }
      - { series: 'stormglass_streaming_blocked{job="stormglass", instance="n1:8101"}', values: '0x40' }
      - { series: 'stormglass_streaming_blocked{job="stormglass", instance="n2:8101"}', values: '0x40' }
      - { series: 'stormglass_streaming_blocked{job="stormglass", instance="n3:8101"}', values: '0x19 1x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassRebuilding", alertstate="firing", severity="warning", job="stormglass", instance="n3:8101"}' }
      - expr: *firing
        eval_time: 40m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassRebuilding", alertstate="firing", severity="warning", job="stormglass", instance="n3:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassStreamingBlocked", alertstate="firing", severity="critical", job="stormglass", instance="n3:8101"}' }

  - name: compaction on n2 falls behind
    interval: 1m
    input_series:
      - { series: 'stormglass_write_pressure_ratio{job="stormglass", instance="n1:8101", cause="sorted runs in level 0"}', values: '0.25x20' }
      - { series: 'stormglass_write_pressure_ratio{job="stormglass", instance="n2:8101", cause="sorted runs in level 0"}', values: '0.25x4 0.875x4 1.25x10' }
      - { series: 'stormglass_write_pressure_ratio{job="stormglass", instance="n3:8101", cause="sorted runs in level 0"}', values: '0.25x20' }
      - { series: 'stormglass_writers_delayed_seconds_total{job="stormglass", instance="n1:8101"}', values: '0x20' }
      - { series: 'stormglass_writers_delayed_seconds_total{job="stormglass", instance="n2:8101"}', values: '0x9 30+30x10' }
      - { series: 'stormglass_writers_delayed_seconds_total{job="stormglass", instance="n3:8101"}', values: '0x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassWritersSoonWait", alertstate="firing", severity="warning", job="stormglass", instance="n2:8101", cause="sorted runs in level 0"}' }
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassWritersSoonWait", alertstate="firing", severity="warning", job="stormglass", instance="n2:8101", cause="sorted runs in level 0"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassWritersWait", alertstate="firing", severity="warning", job="stormglass", instance="n2:8101"}' }

  - name: repair stalls on n1, backups stop on n2, and n3 never had one
    interval: 1m
    input_series:
      - { series: 'stormglass_repair_age_seconds{job="stormglass", instance="n1:8101"}', values: '450000+60x3000' }
      - { series: 'stormglass_repair_age_seconds{job="stormglass", instance="n2:8101"}', values: '60x3000' }
      - { series: 'stormglass_repair_age_seconds{job="stormglass", instance="n3:8101"}', values: '60x3000' }
      - { series: 'stormglass_backups{job="stormglass", instance="n1:8101"}', values: '7x3000' }
      - { series: 'stormglass_backups{job="stormglass", instance="n2:8101"}', values: '7x3000' }
      - { series: 'stormglass_backups{job="stormglass", instance="n3:8101"}', values: '0x3000' }
      - { series: 'stormglass_backup_age_seconds{job="stormglass", instance="n1:8101"}', values: '0+60x1439 0+60x1439 0+60x120' }
      - { series: 'stormglass_backup_age_seconds{job="stormglass", instance="n2:8101"}', values: '0+60x3000' }
      - { series: 'stormglass_clock_jump_seconds{job="stormglass", instance="n1:8101"}', values: '0x2000 -3600x1000' }
    promql_expr_test:
      - expr: *firing
        eval_time: 24h
        exp_samples: []
      - expr: *firing
        eval_time: 49h
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassRepairOld", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassClockJumped", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassBackupOld", alertstate="firing", severity="warning", job="stormglass", instance="n2:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassNoBackup", alertstate="firing", severity="warning", job="stormglass", instance="n3:8101"}' }

  - name: uploads keep failing on n1 and fail briefly on n2, which backs up weekly; n3 has no schedule
    interval: 1m
    input_series:
      - { series: 'stormglass_backup_failing{job="stormglass", instance="n1:8101", task="upload"}', values: '0x59 1x90' }
      - { series: 'stormglass_backup_failing{job="stormglass", instance="n2:8101", task="upload"}', values: '0x59 1x11 0x78' }
      - { series: 'stormglass_backup_interval_seconds{job="stormglass", instance="n1:8101"}', values: '3600x150' }
      - { series: 'stormglass_backup_interval_seconds{job="stormglass", instance="n2:8101"}', values: '604800x150' }
      - { series: 'stormglass_stored_backup_age_seconds{job="stormglass", instance="n1:8101"}', values: '0+60x150' }
      - { series: 'stormglass_stored_backup_age_seconds{job="stormglass", instance="n2:8101"}', values: '300000+60x150' }
      - { series: 'stormglass_stored_backup_age_seconds{job="stormglass", instance="n3:8101"}', values: '166000+60x150' }
    promql_expr_test:
      - expr: *firing
        eval_time: 70m
        exp_samples: []
      - expr: *firing
        eval_time: 135m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassBackupFailing", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101", task="upload"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassStoredBackupOld", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassStoredBackupOld", alertstate="firing", severity="warning", job="stormglass", instance="n3:8101"}' }

  - name: certificates near their end on n1 and n2, and a renewal fails on n3
    interval: 1m
    input_series:
      - { series: 'stormglass_certificate_expiry_timestamp_seconds{job="stormglass", instance="n1:8101", kind="node"}', values: '2592600x20' }
      - { series: 'stormglass_certificate_expiry_timestamp_seconds{job="stormglass", instance="n2:8101", kind="ca"}', values: '31536000x9 86400x10' }
      - { series: 'stormglass_certificate_expiry_timestamp_seconds{job="stormglass", instance="n3:8101", kind="node"}', values: '31536000x20' }
      - { series: 'stormglass_certificate_files_invalid{job="stormglass", instance="n3:8101"}', values: '0x9 1x10' }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassCertificateExpiring", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101", kind="node"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassCertificateExpiring", alertstate="firing", severity="warning", job="stormglass", instance="n2:8101", kind="ca"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassCertificateAlmostExpired", alertstate="firing", severity="critical", job="stormglass", instance="n2:8101", kind="ca"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassCertificateFilesInvalid", alertstate="firing", severity="warning", job="stormglass", instance="n3:8101"}' }

  - name: n1 is busy and well for twenty minutes, and then everything on it is late
    interval: 1m
    input_series:
      - { series: 'stormglass_sync_seconds_count{job="stormglass", instance="n1:8101"}', values: '0+100x40' }
      - { series: 'stormglass_sync_seconds_sum{job="stormglass", instance="n1:8101"}', values: '0+1x20 40+20x19' }
      - { series: 'stormglass_peer_round_trip_seconds{job="stormglass", instance="n1:8101", peer="n2"}', values: '0.15x20 0.9x19' }
      - { series: 'stormglass_operations_ok_total{job="stormglass", instance="n1:8101"}', values: '0+6000x40' }
      - { series: 'stormglass_requests_shed_total{job="stormglass", instance="n1:8101"}', values: '0+10x20 800+600x19' }
      - { series: 'stormglass_feed_lag_seconds{job="stormglass", instance="n1:8101"}', values: '1x20 60+60x19' }
      - { series: 'stormglass_transaction_age_seconds{job="stormglass", instance="n1:8101"}', values: '1x20 60+60x19' }
      - { series: 'stormglass_transactions_committed_total{job="stormglass", instance="n1:8101"}', values: '0+600x40' }
      - { series: 'stormglass_transactions_aborted_total{job="stormglass", instance="n1:8101"}', values: '0+30x20 1200+600x19' }
      - { series: 'stormglass_dynamodb_request_seconds_count{job="stormglass", instance="n1:8101", operation="PutItem"}', values: '0+6000x40' }
      - { series: 'stormglass_dynamodb_errors_total{job="stormglass", instance="n1:8101", operation="PutItem", error="ConditionalCheckFailed"}', values: '0+3000x40' }
      - { series: 'stormglass_dynamodb_errors_total{job="stormglass", instance="n1:8101", operation="PutItem", error="ServiceUnavailable"}', values: '0x20 600+600x19' }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 40m
        exp_samples:
          - { value: 1, labels: 'ALERTS{alertname="StormglassPeerSlow", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101", peer="n2"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassSyncsSlow", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassShedding", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassFeedBehind", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassTransactionStuck", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassTransactionsAborting", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
          - { value: 1, labels: 'ALERTS{alertname="StormglassEndpointErrors", alertstate="firing", severity="warning", job="stormglass", instance="n1:8101"}' }
