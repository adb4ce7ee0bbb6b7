title: rows that repair or hints bring are all dropped when a client writes one of them meanwhile
origin: >-
  our own design: replicas that were compared without an obstacle are equal, and a hint goes only when its row is there
mechanism: >-
  Rows of a page are stored in one conditional batch. When a client writes one of its keys in between, the replica stores none
  and answers that it needed none, so that the comparison calls the replicas equal and the giver of hints forgets them. The
  other keys of the page stay old there, and for good once deletions of that time are purged.
check: replicas stay different
campaign: storm fuzz swarm
edits:
  - item: Replica::take
    replace: |-
      Err(engine::Error::PreconditionFailed { .. }) => {}
    with: |-
      Err(engine::Error::PreconditionFailed { .. }) if fills => {}
      // Replicas are compared in rounds: the next one begins with what is here then.
      Err(engine::Error::PreconditionFailed { .. }) => return Ok(0),
