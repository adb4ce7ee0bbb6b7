title: after a compaction has moved a table, scans show keys again that a range deletion had removed
origin: >-
  this design: the list of tables with range tombstones, which scans look at alone, is changed with each change of the
  tables (engine/lsm/src/db/core.rs)
mechanism: >-
  Added tables join the list before removed ones leave it. A moved table is both, so it leaves the list, and scans
  return the keys under its range tombstones until the database is reopened.
check: reads
campaign: storm crashes
blind: true
edits:
  - item: View::change_tables
    replace: |-
      self.covering.retain(|table| !is_removed(table.facts.number));
    with: ""
  - item: View::change_tables
    replace: |-
      self.covering.extend(added.filter(|table| table.covers_ranges()).cloned());
    with: |-
      self.covering.extend(added.filter(|table| table.covers_ranges()).cloned());
      self.covering.retain(|table| !is_removed(table.facts.number));
