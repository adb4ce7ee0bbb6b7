title: rejected hints are discarded
origin: >-
  this design: hinted handoff
mechanism: >-
  Hints are deleted on any response, including an overload rejection (Cassandra: hints were deleted after a failed
  delivery).
check: missing rows
campaign: storm fuzz scenarios/hints-handoff.yaml
edits:
  - item: HintReplay::tell
    replace: |-
      reply.filter(|reply| reply.refused.is_none()).ok_or(Later)
    with: |-
      reply.ok_or(Later)
