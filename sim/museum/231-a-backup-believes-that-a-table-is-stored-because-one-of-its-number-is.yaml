title: a backup skips a table because one with the same number is stored
origin: >-
  this design: table numbers are given once within a database, and a restored one goes on counting where its backup
  stood
mechanism: >-
  A restored database gives its next table a number that a table of the original already has in the backup directory.
  Its own backup does not copy the table.
check: a backup's contents never change
campaign: storm crashes
edits:
  - item: missing
    replace: |-
      let name = stored_name(entries, record);
    with: |-
      let name = stored_name(entries, record);
      if entries.iter().any(|entry| entry.name.starts_with(&name[..26])) {
          return None;
      }
