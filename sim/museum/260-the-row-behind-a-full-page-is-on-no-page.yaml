title: the row after a full page is skipped
origin: >-
  the off-by-one of pagination: is the next key the last one that was given, or the first that was not?
mechanism: >-
  When nodes own different partitions, their combined responses exceed a page. The page ends at the first row that does
  not fit, and the next page starts after that row.
check: comes to rest
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
edits:
  - item: merge
    replace: |-
      return (merged, Some(order.boundary_before(key)));
    with: |-
      return (merged, Some(Bytes::from([&key[..], &[0]].concat())));
