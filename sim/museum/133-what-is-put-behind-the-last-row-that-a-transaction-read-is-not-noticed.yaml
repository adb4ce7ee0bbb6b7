title: what is put behind the last row that a transaction read is not noticed
origin: CockroachDB, pull request 21304 (a scan protected its range only as far as the last row that it returned)
mechanism: >-
  A scan of a serializable transaction notes what it has read only up to the last row that it found, so that writes behind a full page
  are no conflict. But where the page is not full, the scan has also seen that nothing follows. Two transactions that both read a list to
  its end and both append to it, each under a key of its own, commit both, and neither has seen the other's row.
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
