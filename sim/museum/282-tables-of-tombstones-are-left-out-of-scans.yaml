title: keys that were deleted appear again in scans, while reads say that they are gone
origin: >-
  our own design: a table with nothing but tombstones seems to have nothing to show (engine/src/db/iterate.rs)
mechanism: >-
  Ordered reads leave out tables in which every entry is a tombstone, so that the values which those hide in older
  tables are visible.
check: reads
campaign: storm crashes
blind: true
edits:
  - item: sources
    replace: |-
      let mut sources: Vec<Source<FileOf<W>>> = Vec::with_capacity(8);
    with: |-
      let shows_something = |table: &&Arc<crate::version::OpenTable<FileOf<W>>>| {
          let tally = &table.table.properties().tally;
          since > Sequence::ZERO || tally.tombstones < tally.entries
      };
      let mut sources: Vec<Source<FileOf<W>>> = Vec::with_capacity(8);
  - item: sources
    replace: |-
      let tables: Vec<_> =
          run.overlapping(&plan.start, &plan.end).filter(|table| table.facts.max_sequence > since).cloned().collect();
    with: |-
      let tables = run.overlapping(&plan.start, &plan.end).filter(|table| table.facts.max_sequence > since);
      let tables: Vec<_> = tables.filter(shows_something).cloned().collect();
