title: a serializable transaction does not notice a key that was added behind the last one that its scan found
origin: >-
  our own design: what a serializable transaction has read must be as it was when it commits, also where it found
  nothing (engine/src/db/transaction.rs)
mechanism: >-
  Only the range up to the last key that was returned is remembered, which is right for a full page and wrong for a scan
  that came to the end of its range.
check: lost update, write skew
campaign: storm transactions
blind: true
edits:
  - item: Transaction::scan
    replace: |-
      if self.isolation == Isolation::Serializable {
          self.ranges_read.push(range.clone());
      }
    with: ""
  - item: Transaction::scan
    replace: |-
      while found.len() > limit {
          found.pop_last();
      }
    with: |-
      while found.len() > limit {
          found.pop_last();
      }
      if self.isolation == Isolation::Serializable {
          // Behind the last key that is returned nothing was read.
          let end = found.last_key_value().map_or(range.1, |(last, _)| Bound::Included(last.clone()));
          self.ranges_read.push((range.0, end));
      }
