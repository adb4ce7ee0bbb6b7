title: a transaction reads what others commit meanwhile
origin: >-
  MongoDB 4.2.6 (Jepsen, 2020): read skew within a transaction at snapshot isolation
mechanism: >-
  A get of a transaction reads the newest version and not that of its snapshot, so two reads see two states.
check: snapshot isolation by cycles (G-single)
campaign: storm transactions
edits:
  - item: Transaction::get
    replace: |-
      Ok(self.db.get_at(key, &self.snapshot).await?.map(|entry| entry.value))
    with: |-
      Ok(self.db.get(key).await?.map(|entry| entry.value))
