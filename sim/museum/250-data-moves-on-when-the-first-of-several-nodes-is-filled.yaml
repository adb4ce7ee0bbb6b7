title: a move to several nodes proceeds when the first has finished streaming
origin: >-
  this design: a move step ends when every target has finished streaming (cluster/metadata/src/machine/rebalance.rs)
mechanism: >-
  One finished target is enough. The others serve partitions that they have only partly streamed, and the old replicas
  delete their rows.
check: comes to rest
campaign: storm fuzz scenarios/rebalance-lossy-links.yaml
edits:
  - item: Metadata::end_step_when_filled
    replace: |-
      if step.awaited.is_subset(&step.filled)
    with: |-
      if step.awaited.is_empty() || !step.awaited.is_disjoint(&step.filled)
