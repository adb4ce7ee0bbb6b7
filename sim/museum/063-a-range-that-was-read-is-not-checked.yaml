title: a range that a transaction read is not checked when it commits
origin: >-
  CockroachDB and others: phantoms where only the rows that were found were checked
mechanism: >-
  A scan at `serializable` notes nothing: a key that somebody puts into the range before the commit goes unseen.
check: serializability by cycles with predicates (G2)
campaign: storm transactions
edits:
  - item: Transaction::scan
    replace: |-
      if self.isolation == Isolation::Serializable {
          self.ranges_read.push(range.clone());
      }
    with: ""
  - item: Transaction::scan
    replace: |-
      if own
    with: |-
      if self.isolation == Isolation::Serializable {
          self.keys_read.insert(key.clone());
      }
      if own
