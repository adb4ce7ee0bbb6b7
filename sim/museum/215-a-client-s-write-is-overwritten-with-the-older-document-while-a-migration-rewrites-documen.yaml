title: a migration overwrites a client's write with the older document
origin: >-
  this design: documents are rewritten by compare-and-set (kinds/documents/backfill.rs, Condition::Value); written from the
  mechanism alone
mechanism: >-
  The migration reads a page of documents and rewrites each in the new schema unconditionally. A client's update
  acknowledged in between is lost, or a deleted document returns.
check: >-
  unknown: written without knowledge of the checks
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
blind: true
edits:
  - item: Backfill::reshape_page
    replace: |-
      let wanted = Wanted::Change(Some(new), Some(Condition::Value(document)));
    with: |-
      drop(document);
      let wanted = Wanted::Change(Some(new), None);
