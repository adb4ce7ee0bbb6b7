title: after a compaction has moved a table, scans show keys again that a range deletion had removed
origin: >-
  our own design: the list of tables with range tombstones, which scans look at alone, is changed with each change of
  the tables (engine/src/db/core.rs)
mechanism: >-
  Added tables go onto the list before removed ones leave it. A table that is only moved is both, so that it leaves the
  list, and the keys that its range tombstones hide are in scans again until the database is opened anew.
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
