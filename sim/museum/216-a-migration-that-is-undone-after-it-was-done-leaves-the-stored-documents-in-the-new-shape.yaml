title: rolling back a finished migration leaves documents in the new schema
origin: >-
  this design: each change of a migration's direction has its own id, which resets its progress (kinds/documents/backfill.rs,
  Progress::id); written from the mechanism alone
mechanism: >-
  Migration progress is keyed by the migration's number instead of its latest change, so that a pause does not restart
  it. When a finished migration is rolled back, the leader considers it finished and rewrites nothing. Once it is
  closed, readers get the new schema.
check: replicas have the most recently requested schema version
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
blind: true
edits:
  - item: Migrations::status
    replace: |-
      let progress = all.get(name).filter(|progress| progress.id == migration.id);
    with: |-
      let progress = all.get(name).filter(|progress| progress.id == u64::from(migration.number));
  - item: Backfill::reshape_page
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
