# Alerting rules for Prometheus; METRICS.md explains each one and its remedy, and alerts.test.yaml tests it.
groups:
  - name: stormglass
    rules:
      - alert: StormglassNodeDown
        expr: up{job="stormglass"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} is unreachable" }
      - alert: StormglassQuorumLost
        expr: stormglass_partitions_without_quorum > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} cannot write {{ $value }} partitions: too few replicas" }
      - alert: StormglassNoMetadataLeader
        expr: stormglass_metadata_has_leader == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} knows no metadata leader" }
      - alert: StormglassNoWrites
        expr: stormglass_engine_accepts_writes == 0
        labels: { severity: critical }
        annotations: { summary: "The storage engine of {{ $labels.instance }} rejects writes" }
      - alert: StormglassDiskHung
        expr: stormglass_disk_stalled_seconds > 30
        labels: { severity: critical }
        annotations: { summary: "The disk of {{ $labels.instance }} does not complete writes" }
      - alert: StormglassDiskFailed
        expr: increase(stormglass_reopenings_total[1h]) > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} recovered from a disk failure" }
      - alert: StormglassDiskSpaceLow
        expr: stormglass_disk_available_bytes / stormglass_disk_capacity_bytes < 0.15
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Less than 15 % of the disk of {{ $labels.instance }} is free" }
      - alert: StormglassDiskAlmostFull
        expr: stormglass_disk_available_bytes / stormglass_disk_capacity_bytes < 0.05
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Less than 5 % of the disk of {{ $labels.instance }} is free" }
      - alert: StormglassCorruption
        expr: stormglass_corrupt_blocks > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has corrupt blocks that do not heal" }
      - alert: StormglassBlocksHealed
        expr: increase(stormglass_blocks_healed_total[1h]) > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} healed corrupt blocks; its disk may be failing" }
      - alert: StormglassRebuilding
        expr: stormglass_rebuilding == 1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is rebuilding its disk; stop no other node" }
      - alert: StormglassStreamingBlocked
        expr: stormglass_streaming_blocked == 1
        for: 10m
        labels: { severity: critical }
        annotations: { summary: "A rebuild or a move to {{ $labels.instance }} is blocked" }
      - alert: StormglassRepairOld
        expr: stormglass_repair_age_seconds > 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has not verified some partitions for a week" }
      - alert: StormglassClockJumped
        expr: abs(stormglass_clock_jump_seconds) > 0
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is ignoring a jump of its clock" }
      - alert: StormglassBackupOld
        expr: stormglass_backup_age_seconds > 2 * 86400
        labels: { severity: warning }
        annotations: { summary: "The newest backup of {{ $labels.instance }} is more than two days old" }
      - alert: StormglassNoBackup
        expr: stormglass_backups == 0
        for: 2d
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has no backup" }
      - alert: StormglassBackupFailing
        expr: stormglass_backup_failing == 1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "The backup task {{ $labels.task }} keeps failing on {{ $labels.instance }}" }
      - alert: StormglassStoredBackupOld
        expr: >
          stormglass_stored_backup_age_seconds > 2 * stormglass_backup_interval_seconds + 600
          or (stormglass_stored_backup_age_seconds > 2 * 86400 unless stormglass_backup_interval_seconds)
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} sees no recent complete backup in the bucket" }
      - alert: StormglassCertificateExpiring
        expr: stormglass_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: { severity: warning }
        annotations: { summary: "The {{ $labels.kind }} certificate of {{ $labels.instance }} expires within 30 days" }
      - alert: StormglassCertificateAlmostExpired
        expr: stormglass_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        labels: { severity: critical }
        annotations: { summary: "The {{ $labels.kind }} certificate of {{ $labels.instance }} expires within 3 days" }
      - alert: StormglassCertificateFilesInvalid
        expr: stormglass_certificate_files_invalid == 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} cannot load its changed certificate files" }
      - alert: StormglassWritersSoonWait
        expr: stormglass_write_pressure_ratio > 0.85
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is close to throttling writes: {{ $labels.cause }}" }
      - alert: StormglassWritersWait
        expr: rate(stormglass_writers_delayed_seconds_total[5m]) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is throttling writes" }
      - alert: StormglassUnknownOutcomes
        expr: rate(stormglass_operations_unknown_total[5m]) > 0.01 * (rate(stormglass_operations_ok_total[5m]) + 1)
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "More than 1 % of the requests through {{ $labels.instance }} have an unknown outcome" }
      - alert: StormglassHintsPile
        expr: sum by (job, for) (stormglass_hints_bytes) > 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "Hints for {{ $labels.for }} have been waiting for 30 minutes" }
      - alert: StormglassHintsDropped
        expr: increase(stormglass_hints_beyond_room_total[10m]) > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} drops hints because its quota is full" }
      - alert: StormglassSyncsSlow
        expr: rate(stormglass_sync_seconds_sum[5m]) / rate(stormglass_sync_seconds_count[5m]) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The disk of {{ $labels.instance }} takes over 100 ms for a sync" }
      - alert: StormglassPeerSlow
        expr: avg_over_time(stormglass_peer_round_trip_seconds[5m]) > 0.4
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.peer }} takes over 400 ms to answer {{ $labels.instance }}" }
      - alert: StormglassShedding
        expr: >-
          rate(stormglass_requests_shed_total[5m]) > 0.01 * (rate(stormglass_operations_ok_total[5m]) + 1)
          or rate(stormglass_client_overloaded_total[5m]) > 0.01 * (rate(stormglass_operations_ok_total[5m]) + 1)
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} refuses more than 1 % of its requests as overloaded" }
      - alert: StormglassFeedBehind
        expr: stormglass_feed_lag_seconds > 30
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "Changes on {{ $labels.instance }} do not reach their feed" }
      - alert: StormglassTransactionStuck
        expr: stormglass_transaction_age_seconds > 60
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} cannot finish a transaction, which may hold keys" }
      - alert: StormglassTransactionsAborting
        expr: rate(stormglass_transactions_aborted_total[5m]) > 0.25 * (rate(stormglass_transactions_committed_total[5m]) + 1)
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Transactions through {{ $labels.instance }} keep aborting each other" }
      - alert: StormglassEndpointErrors
        expr: >-
          sum without (operation, error)
          (rate(stormglass_dynamodb_errors_total{error=~"InternalServerError|ServiceUnavailable|ProvisionedThroughputExceeded"}[5m]))
          > 0.01 * (sum without (operation) (rate(stormglass_dynamodb_request_seconds_count[5m])) + 1)
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "More than 1 % of the DynamoDB requests to {{ $labels.instance }} fail" }
