title: a migration overwrites a client's write with the older document
origin: >-
  this design: a document is converted within its proposal (kinds/documents/backfill.rs); written from the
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
      Ok(converted) => old.extend(converted.map(|_| key)),
    with: |-
      Ok(converted) => old.extend(converted.map(|converted| (key, converted))),
  - item: Backfill::reshape_page
    replace: |-
      let rewriting = keys.iter().map(|key| {
    with: |-
      let rewriting = keys.iter().map(|(key, scanned)| {
  - item: Backfill::reshape_page
    replace: |-
      let wanted = |rules| Ok(Wanted::Change(conversion(&rules)));
    with: |-
      let wanted = |_| {
          let written = Written { value: Some(scanned.clone()), warnings: Vec::new() };
          Ok(Wanted::Change(Update::new(move |_| Effect::Write(written.clone()))))
      };
