title: a range query returns a document on two pages after a replica misses an update
origin: >-
  this design: a document that was read again counts only if its place is within the page (coordinator/scan.rs,
  is_here); written from the mechanism alone
mechanism: >-
  A document on which replicas differ is re-read and put in the current page, even if its newest version sorts into
  another page. If one replica still has the old value, the document is returned out of order here and again in the
  correct page.
check: query pages are in value order
campaign: storm fuzz scenarios/documents-index-rebalance.yaml
blind: true
edits:
  - item: Coordinator::scan_in_epoch
    replace: |-
      let is_here = |at: &Bytes| listing.covers(at, next.as_ref());
      read_again.insert(key.clone(), at.filter(is_here).zip(value));
    with: |-
      read_again.insert(key.clone(), at.zip(value));
