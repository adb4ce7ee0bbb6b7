title: a page of nothing but deletions ends a scan
origin: >-
  From memory, the like: paging in Cassandra and Scylla, and clients of DynamoDB, that took a page without rows
  for the last one when everything in it was deleted or filtered out.
mechanism: >-
  As many neighbouring keys are deleted as a page has rows, and others lie behind them. A scan merges a page of
  deletions, which has no rows to show, and says that nothing follows: whoever scans never sees the keys behind.
check: >-
  a scan that is followed to its end shows every key that has a value
campaign: not known
edits:
  - item: Coordinator::scan_in_epoch
    replace: |-
      if let Some(cut) = fitting(&rows, limit) {
          next = Some(rows[cut].0.clone());
          rows.truncate(cut);
      }
    with: |-
      if let Some(cut) = fitting(&rows, limit) {
          next = Some(rows[cut].0.clone());
          rows.truncate(cut);
      }
      if rows.is_empty() {
          // Nobody needs to come back for another empty page.
          next = None;
      }
