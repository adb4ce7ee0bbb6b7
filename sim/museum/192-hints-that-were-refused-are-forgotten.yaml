title: rejected hints are discarded as if delivered
origin: >-
  this design: hints are kept until the target has stored them
mechanism: >-
  Any response to a page of hints counts as delivery. A node that returns overloaded or with a full disk loses all its
  hints at the first attempt, and is stale until a full repair.
check: stale replica after return
campaign: storm fuzz swarm
edits:
  - item: HintReplay::tell
    replace: |-
      reply.filter(|reply| reply.refused.is_none()).ok_or(Later)
    with: |-
      reply.ok_or(Later)
