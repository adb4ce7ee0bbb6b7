title: a row that cannot be read is called missing
origin: >-
  CORDS (Ganesan and others, FAST 2017): a corrupted or unreadable replica answered as if it were empty
mechanism: >-
  A replica whose disk fails to give a row answers that it has none. Two such answers, or one with a replica
  that is behind, make a quorum for an old state.
check: stale reads; linearizable
campaign: storm swarm
edits:
  - item: Replica::get
    replace: |-
      match self.db.get(&key).await.map_err(|error| Refusal::of_read(&error))?
    with: |-
      match self.db.get(&key).await.unwrap_or_default()
