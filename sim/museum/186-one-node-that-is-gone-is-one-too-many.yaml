title: one down replica fails the request
origin: >-
  this design: the failure detector
mechanism: >-
  A request is rejected as soon as one replica is down, even if the others suffice.
check: refused only if need be
campaign: storm fuzz scenarios/hints-node-marked-down.yaml
edits:
  - item: in_vain
    replace: |-
      if quorum.is_read(&there, required)
    with: |-
      if quorum.is_read(&there, required) && report.answers.keys().all(|node| !gone.contains(node))
