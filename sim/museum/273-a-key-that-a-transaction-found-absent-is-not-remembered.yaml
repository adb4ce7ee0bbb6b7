title: two serializable transactions both commit, though no order of them gives their result
origin: >-
  PostgreSQL 12.3 (Jepsen, 2020): G2-item under serializable isolation
mechanism: >-
  A serializable transaction records the keys that it reads, to validate them against later writes. It omits keys that
  it found absent.
check: write skew
campaign: storm transactions
blind: true
edits:
  - item: Transaction::get
    replace: |-
      Ok(found.map(|entry| entry.value))
    with: |-
      if found.is_none() {
          self.keys_read.remove(key);
      }
      Ok(found.map(|entry| entry.value))
