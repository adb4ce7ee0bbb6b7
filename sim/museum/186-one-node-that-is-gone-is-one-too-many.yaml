title: one node that is gone is one too many
origin: >-
  our own design: nodes know who is there
mechanism: >-
  A request is refused as soon as one of its replicas is gone, also when the others are enough.
check: refused only if need be
campaign: storm fuzz swarm
edits:
  - item: in_vain
    replace: |-
      if quorum.is_read(&there, required)
    with: |-
      if quorum.is_read(&there, required) && report.answers.keys().all(|node| !gone.contains(node))
