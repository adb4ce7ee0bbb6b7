title: a transaction reads concurrent commits
origin: >-
  MongoDB 4.2.6 (Jepsen, 2020): read skew within a transaction at snapshot isolation
mechanism: >-
  A transactional get reads the newest version instead of its snapshot's, so two reads see different states.
check: snapshot isolation by cycles (G-single)
campaign: storm transactions
edits:
  - item: Transaction::get
    replace: |-
      let found = finish!(self.db.get_at(&internal, &self.snapshot))?;
    with: |-
      let found = finish!(self.db.get(&internal))?;
