# Alerting rules for Prometheus; METRICS.md explains each one and its remedy.
groups:
  - name: stormglass
    rules:
      - alert: StormglassNodeDown
        expr: up{job="stormglass"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} is unreachable" }
      - alert: StormglassNoWrites
        expr: stormglass_engine_accepts_writes == 0
        labels: { severity: critical }
        annotations: { summary: "The storage engine of {{ $labels.instance }} rejects writes" }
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
        expr: sum by (for) (stormglass_hints_bytes) > 1e9
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "More than 1 GB of hints are stored for {{ $labels.for }}" }
