title: a hint stores only the key although the coordinator lacks the row
origin: >-
  this design: hinted handoff
mechanism: >-
  A coordinator without a replica records only the missed key, and has no row to replay when the node returns.
check: missing rows
campaign: storm fuzz scenarios/hints-handoff.yaml
edits:
  - item: FollowUps::remember
    replace: |-
      let has_row = replicas.contains(&own) && !missed.contains(&own);
    with: |-
      let has_row = !missed.contains(&own);
