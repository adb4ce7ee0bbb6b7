title: a migration that is undone after it was done leaves the stored documents in the new shape
origin: >-
  our own design: each turn of a step has an id of its own, with which its progress begins anew (node/reshaping.rs, Progress::id); written from the
  mechanism alone
mechanism: >-
  How far a migration is, is remembered by the number of the step instead of by its latest change, so that a pause does not begin anew. When a step that
  is done is undone, the leader takes it for done again and rewrites nothing; once it is closed, readers get the new shape.
check: replicas have the shape that was wanted last
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
blind: true
edits:
  - item: Shared::tell_migration
    replace: |-
      let progress = all.get(name).filter(|progress| progress.id == migration.id);
    with: |-
      let progress = all.get(name).filter(|progress| progress.id == u64::from(migration.number));
  - item: Shared::reshape_page
    replace: |-
      let known = all.entry(name.to_string()).or_insert_with(|| Progress::new(migration.id, now));
      if known.id != migration.id {
          *known = Progress::new(migration.id, now);
      }
    with: |-
      let known = all.entry(name.to_string()).or_insert_with(|| Progress::new(u64::from(migration.number), now));
      if known.id != u64::from(migration.number) {
          *known = Progress::new(u64::from(migration.number), now);
      }
