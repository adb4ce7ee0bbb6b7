title: deleted keys appear in scans but not in point reads
origin: >-
  this design: a table with nothing but tombstones seems to have nothing to show (engine/lsm/src/db/iterate.rs)
mechanism: >-
  Scans skip tables that contain only tombstones, which exposes the deleted values in older tables.
check: reads
campaign: storm crashes
blind: true
edits:
  - item: sources
    replace: |-
      let mut sources: Vec<Source> = Vec::with_capacity(8);
    with: |-
      let shows_something = |table: &&Arc<crate::version::OpenTable>| {
          let tally = &table.table.properties().tally;
          since > Sequence::ZERO || tally.tombstones < tally.entries
      };
      let mut sources: Vec<Source> = Vec::with_capacity(8);
  - item: sources
    replace: |-
      let tables: Vec<_> =
          run.overlapping(&plan.start, &plan.end).filter(|table| table.facts.max_sequence > since).cloned().collect();
    with: |-
      let tables = run.overlapping(&plan.start, &plan.end).filter(|table| table.facts.max_sequence > since);
      let tables: Vec<_> = tables.filter(shows_something).cloned().collect();
