title: a scan asks only the old replicas
origin: >-
  our own design: rule 3 of replica sets, for scans
mechanism: >-
  While partitions move a page is made of what the old replicas have, and is missing what was written since others took over.
check: stale reads
campaign: storm fuzz swarm
edits:
  - item: Through::covers
    replace: |-
      answered(&replicas) >= required && (!placement.is_moving() || answered(&next) >= confirmed)
    with: |-
      answered(&replicas) >= required && (placement.partitions() > 0 || answered(&next) >= confirmed)
