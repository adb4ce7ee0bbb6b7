title: a backup believes that a table is stored because one of its number is
origin: >-
  our own design: table numbers are given once within a database, and a restored one goes on counting where its backup stood
mechanism: >-
  A restored database gives its next table the number that a table of the original has in the folder of backups. Its own backup does
  not copy it.
check: every backup holds what it did when it was made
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
