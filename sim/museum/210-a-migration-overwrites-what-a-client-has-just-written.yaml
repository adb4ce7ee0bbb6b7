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
