title: a transaction's range reads are not validated at commit
origin: >-
  CockroachDB and others: phantoms where only the rows that were found were checked
mechanism: >-
  A scan at `serializable` does not record its range, so a concurrent insert into the range goes undetected.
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
