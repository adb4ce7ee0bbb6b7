title: what a node refuses to take is forgotten
origin: >-
  our own design: what a node misses is kept for it
mechanism: >-
  Hints go when they were answered, also when the answer was that there is no room (Cassandra: hints were deleted after a
  failed delivery).
check: missing rows
campaign: storm fuzz scenarios/what-a-node-misses-is-kept-for-it.yaml
edits:
  - item: Shared::tell
    replace: |-
      reply.filter(|reply| reply.refused.is_none()).map(drop).ok_or(Later)
    with: |-
      reply.map(drop).ok_or(Later)
