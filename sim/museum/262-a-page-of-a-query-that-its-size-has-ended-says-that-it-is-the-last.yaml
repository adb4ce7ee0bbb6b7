title: a query page that hits the byte limit is reported as the last
origin: >-
  this design: a replica ends its page after so many rows, or so many bytes (cluster/node/src/replica/indexes/query.rs)
mechanism: >-
  A page that hits the row limit returns a continuation, but one that hits the byte limit does not. Test documents are
  too small to reach it.
check: linearizable
campaign: storm fuzz scenarios/documents-index-recreate.yaml
edits:
  - item: Replica::scan_index
    replace: |-
      page.complete_until = Some(order.boundary_before(&entry));
    with: ""
