title: a page of repair or hint rows is dropped when a client writes one key
origin: >-
  this design: replicas are in sync after an error-free repair, and a hint is deleted only once its row is stored
mechanism: >-
  A page is stored in one conditional batch. If a client writes one of its keys in between, the replica stores nothing
  and responds that it needed nothing. Repair reports the replicas as in sync, and the hints are discarded. The other
  keys stay stale, permanently once tombstones from that time are purged.
check: replicas stay different
campaign: storm fuzz swarm
edits:
  - item: Replica::take_distinct
    replace: |-
      Err(engine::Error::PreconditionFailed { .. }) =>
    with: |-
      // Replicas are compared in rounds: the next one begins with what is here then.
      Err(engine::Error::PreconditionFailed { .. }) if !fills => return Ok(0),
      Err(engine::Error::PreconditionFailed { .. }) =>
