title: a step ends before everybody is filled
origin: >-
  our own design; the like: CASSANDRA-19344, reads go to new owners that have not received all earlier writes
mechanism: >-
  Partitions change hands as soon as the first of those who get something has it.
check: lost writes; stale reads
campaign: storm run over the library
edits:
  - item: Metadata::end_step_when_filled
    replace: |-
      if step.awaited.is_subset(&step.filled)
    with: |-
      if step.awaited.is_empty() || !step.filled.is_empty()
