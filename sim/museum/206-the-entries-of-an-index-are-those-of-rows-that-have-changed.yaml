title: an index build stores entries for rows that have changed
origin: >-
  this design: a page of entries is stored if none of its rows has changed meanwhile
mechanism: >-
  An index build reads a page of rows, clients change some, and the entries for the old values are stored after those
  for the new ones.
check: comes to rest
campaign: storm fuzz scenarios/documents-index-recreate.yaml
edits:
  - item: Replica::build_page
    replace: |-
      if !entries.is_empty() {
          batch = batch.require(row_key, Expected::At(entry.sequence));
      }
    with: |-
      drop((row_key, Expected::At(entry.sequence)));
