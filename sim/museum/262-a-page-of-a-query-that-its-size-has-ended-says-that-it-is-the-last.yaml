title: a page of a query that its size has ended says that it is the last
origin: >-
  our own design: a replica ends its page after so many rows, or so many bytes (cluster/src/replica/indexes/query.rs)
mechanism: >-
  The end by rows is told with the entry at which the next page begins, the end by bytes is not. No document is large
  enough for that in a test.
check: linearizable
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
edits:
  - item: Replica::scan_index
    replace: |-
      page.complete_until = Some(entry);
    with: ""
