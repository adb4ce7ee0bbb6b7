title: a migration overwrites a client's write with the older document
origin: >-
  this design: a document is converted within its proposal (kinds/documents/backfill.rs); written from the
  mechanism alone
mechanism: >-
  The migration reads a page of documents and rewrites each in the new schema unconditionally. A client's update
  acknowledged in between is lost, or a deleted document returns.
check: >-
  unknown: written without knowledge of the checks
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
blind: true
edits:
  - item: Backfill::reshape_page
    replace: |-
      for (key, Versioned { value: document, .. }) in rows
    with: |-
      let mut scanned = BTreeMap::new();
      for (key, Versioned { value: document, .. }) in rows
  - item: Backfill::reshape_page
    replace: |-
      Ok(_) => old.push(key),
    with: |-
      Ok(converted) => {
          scanned.insert(key.clone(), converted.or(Some(document)));
          old.push(key);
      }
  - item: Backfill::reshape_page
    replace: |-
      let wanted = |rules| Ok(Wanted::Change(conversion(&rules, republishes)));
    with: |-
      let written = Written { value: scanned[&key.clone()].clone(), warnings: Vec::new() };
      let wanted = |_| {
          let written = written.clone();
          Ok(Wanted::Change(Update::new(move |_| Effect::Write(written.clone()))))
      };
