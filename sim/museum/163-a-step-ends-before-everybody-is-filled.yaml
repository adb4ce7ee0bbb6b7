title: a move step ends before all targets finish streaming
origin: >-
  this design; similar: CASSANDRA-19344, reads go to new owners that have not received all earlier writes
mechanism: >-
  Ownership changes as soon as the first target has its data.
check: lost writes; stale reads
campaign: storm fuzz scenarios/rebalance-lossy-links.yaml
edits:
  - item: Metadata::end_step_when_filled
    replace: |-
      if step.awaited.is_subset(&step.filled)
    with: |-
      if step.awaited.is_empty() || !step.filled.is_empty()
