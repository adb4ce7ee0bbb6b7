title: a serializable transaction does not validate its reads
origin: >-
  PostgreSQL 12.3 (Jepsen, 2020): serializable was not; write skew in many others
mechanism: >-
  The commit validates the write set but not the read set. Two transactions that each read what the other writes both
  commit.
check: serializability by cycles (G2)
campaign: storm transactions
edits:
  - item: Transaction::commit
    replace: |-
      for key in self.writes.keys().chain(self.keys_read.iter().filter(|key| !self.writes.contains_key(*key)))
    with: |-
      for key in self.writes.keys().chain(self.keys_read.iter().filter(|key| self.writes.contains_key(*key)))
