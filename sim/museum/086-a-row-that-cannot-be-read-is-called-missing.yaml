title: an unreadable row is reported as missing
origin: >-
  CORDS (Ganesan and others, FAST 2017): a corrupted or unreadable replica answered as if it were empty
mechanism: >-
  A replica whose disk read fails responds that it has no row. Two such responses, or one plus a lagging replica, form a
  quorum for a stale state.
check: stale reads; linearizable
campaign: storm swarm
edits:
  - item: Replica::get
    replace: |-
      match self.db.get(&key).await.map_err(|error| refusal::of_read(&error))?
    with: |-
      match self.db.get(&key).await.unwrap_or_default()
