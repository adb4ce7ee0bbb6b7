title: hints that a node refuses are forgotten as if it had stored them
origin: >-
  our own design: hints are kept until the node has what they say
mechanism: >-
  Any answer to a page of hints counts as taken, also a refusal. A node that is back but overloaded, or whose disk is full,
  loses all that was kept for it at the first attempt, and has old values until a full comparison finds them.
check: stale replica after return
campaign: storm fuzz swarm
edits:
  - item: Shared::tell
    replace: |-
      reply.filter(|reply| reply.refused.is_none()).map(drop).ok_or(Later)
    with: |-
      reply.map(drop).ok_or(Later)
