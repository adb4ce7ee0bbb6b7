title: a scan page uses the end key of its last partition
origin: >-
  Cassandra, rows that paging leaves out (BUGS.md, 28)
mechanism: >-
  A replica reports the key up to which its page is complete. It stops reading every partition once the page has an end,
  also those that have not reached it. Their rows before that end appear in no page.
check: >-
  a scan, page by page, returns every key that was there all the time
campaign: storm fuzz scenarios/scan-page-boundary.yaml
edits:
  - item: PartitionMerge::keep
    replace: |-
      !order.reaches(end, furthest.key())
    with: |-
      !end.is_empty()
