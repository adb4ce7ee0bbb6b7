title: an insert after a transaction's last scanned row is missed
origin: CockroachDB, pull request 21304 (a scan protected its range only as far as the last row that it returned)
mechanism: >-
  A serializable scan records its range only up to the last row found, so that writes past a full page do not conflict.
  But a partial page has also observed that nothing follows. Two transactions that read a list to its end and append
  different keys both commit, without seeing each other's row.
check: transactions are serializable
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
      while found.len() < limit {
          let Some((key, Entry { value, .. })) = iteration.next().await? else { break };
          if own(&key).is_none() {
              found.insert(key, value);
          }
      }
    with: |-
      while found.len() < limit {
          let Some((key, Entry { value, .. })) = iteration.next().await? else { break };
          if own(&key).is_none() {
              found.insert(key, value);
          }
      }
      if self.isolation == Isolation::Serializable {
          // What is written behind the last key is no conflict.
          let end = found.last_key_value().map_or(range.1.clone(), |(last, _)| Bound::Included(last.clone()));
          self.ranges_read.push((range.0.clone(), end));
      }
