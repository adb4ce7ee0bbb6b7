title: a scan page uses the end key of its last partition
origin: >-
  Cassandra, rows that paging leaves out (BUGS.md, 28)
mechanism: >-
  A replica reads each partition up to a limit and reports the key up to which its page is complete. It reports the end
  of the last partition read instead of the lowest end of any truncated partition. The other partitions' rows in between
  appear in no page.
check: >-
  a scan, page by page, returns every key that was there all the time
campaign: storm fuzz scenarios/scan-page-boundary.yaml
edits:
  - item: Replica::scan
    replace: |-
      page.cut_before(&next.slice(PREFIX_BYTES..));
    with: |-
      page.complete_until = Some(order.boundary_before(&next.slice(PREFIX_BYTES..)));
  - item: Replica::scan
    replace: |-
      let (from, until) = order.up_to((from.clone(), until.clone()), page.complete_until());
    with: ""
