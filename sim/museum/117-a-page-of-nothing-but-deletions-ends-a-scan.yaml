title: a page with only tombstones ends a scan
origin: >-
  Similar, from memory: paging in Cassandra and Scylla, and clients of DynamoDB, that took a page without rows for the
  last one when everything in it was deleted or filtered out.
mechanism: >-
  A page's worth of adjacent keys is deleted, and live keys follow. The scan merges a page of tombstones, has no rows to
  return, and reports the end. The client never sees the remaining keys.
check: >-
  a scan that is followed to its end shows every key that has a value
campaign: not known
edits:
  - item: Coordinator::scan_in_epoch
    replace: |-
      if let Some(cut) = fitting(&rows, limit) {
          next = Some(listing.order.boundary_before(&rows[cut].0));
          rows.truncate(cut);
      }
    with: |-
      if let Some(cut) = fitting(&rows, limit) {
          next = Some(listing.order.boundary_before(&rows[cut].0));
          rows.truncate(cut);
      }
      if rows.is_empty() {
          // Nobody needs to come back for another empty page.
          next = None;
      }
