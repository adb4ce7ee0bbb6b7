title: an old owner deletes rows that were never copied
origin: a Stormglass bug in 0.1.2
mechanism: >-
  A move ends without a replica that is down. Nothing records that, and the replica deletes the only copy of a write below
  quorum when it returns.
check: lost writes
campaign: storm fuzz swarm
edits:
  - item: Handover::set_backlogs
    replace: |-
      if !backlog.sources.is_empty()
    with: |-
      if backlog.sources.len() == usize::MAX
  - item: Release::plan
    replace: |-
      role => Some((*role == Role::Unrecorded || has_gap).then(Bytes::new)),
    with: |-
      role => Some((*role == Role::None && has_gap).then(Bytes::new)),
