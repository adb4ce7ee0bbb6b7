title: the entries of an index are those of rows that have changed
origin: >-
  our own design: a page of entries is stored if none of its rows has changed meanwhile
mechanism: >-
  The build of an index reads a page of rows, clients change some, and the entries of the old values are stored behind those of the new ones.
check: comes to rest
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
edits:
  - item: Replica::build_page
    replace: |-
      if !entries.is_empty() {
          batch = batch.require(row_key, Expected::At(entry.sequence));
      }
    with: |-
      drop((row_key, Expected::At(entry.sequence)));
