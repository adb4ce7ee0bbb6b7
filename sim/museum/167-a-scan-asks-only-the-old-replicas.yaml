title: a scan reads only the old replicas
origin: >-
  this design: rule 3 of replica sets, for scans
mechanism: >-
  While partitions move, a page is built from the old replicas, and lacks writes made since the new owners took over.
check: stale reads
campaign: storm fuzz swarm
edits:
  - item: Through::covers
    replace: |-
      answered(&replicas) >= required && (!placement.is_moving() || answered(&next) >= confirmed)
    with: |-
      answered(&replicas) >= required && (placement.partitions() > 0 || answered(&next) >= confirmed)
