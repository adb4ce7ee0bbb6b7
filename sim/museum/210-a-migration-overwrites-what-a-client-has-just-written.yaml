title: a migration overwrites a concurrent client write
origin: >-
  this design: a document is rewritten only if it is still the one that was read
mechanism: >-
  The backfill reads a document, a client writes it, and the backfill restores the old version in the new schema.
check: lost_writes
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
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
