title: a serializable transaction misses a key inserted after its scan's last result
origin: >-
  this design: what a serializable transaction has read must be as it was when it commits, also where it found nothing
  (engine/lsm/src/db/transaction.rs)
mechanism: >-
  Only the range up to the last returned key is recorded, which is correct for a full page but wrong for a scan that
  reached the end of its range.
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
