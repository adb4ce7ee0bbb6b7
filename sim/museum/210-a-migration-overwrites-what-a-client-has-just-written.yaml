title: a migration overwrites a concurrent client write
origin: >-
  this design: a document is rewritten only if it is still the one that was read
mechanism: >-
  The backfill reads a document, a client writes it, and the backfill restores the old version in the new schema.
check: lost_writes
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
edits:
  - item: Backfill::reshape_page
    replace: |-
      let wanted = Wanted::Change(Some(new), Some(Condition::Value(document)));
    with: |-
      let wanted = Wanted::Change(Some(new), Some(Condition::Value(document)).filter(|_| false));
