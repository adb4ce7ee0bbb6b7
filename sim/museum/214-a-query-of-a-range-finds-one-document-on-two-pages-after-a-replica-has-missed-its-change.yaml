title: a query of a range finds one document on two pages after a replica has missed its change
origin: >-
  our own design: a document that was read again counts only if its place is within the page (coordinator/scan.rs, is_here); written from the mechanism
  alone
mechanism: >-
  A document on which replicas differ is read again, and is put into the present page wherever its newest version stands, also when that place belongs
  to an earlier or a later page. When one replica still has it at its old value, it is returned out of order in this page and again in the page where it
  belongs.
check: the pages of a query go on in the order of its values
campaign: storm fuzz scenarios/documents-that-move-are-found.yaml
blind: true
edits:
  - item: Coordinator::scan_in_epoch
    replace: |-
      let is_here = |at: &Bytes| *at >= listing.from && next.as_ref().is_none_or(|next| at < next);
      read_again.insert(key.clone(), at.filter(is_here).zip(value));
    with: |-
      read_again.insert(key.clone(), at.zip(value));
