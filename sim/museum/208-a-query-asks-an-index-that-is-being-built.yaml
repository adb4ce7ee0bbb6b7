title: a query uses an index that is still being built
origin: >-
  this design: a replica refuses queries by an index that it has not built
mechanism: >-
  An index serves queries as soon as it exists. Documents that the build has not reached are missing.
check: stale_reads
campaign: storm fuzz scenarios/documents-index-recreate.yaml
edits:
  - item: Replica::scan_index
    replace: |-
      let index = catalogue.indexes.into_iter().find(|index| index.id == id && index.stage == Stage::Built);
    with: |-
      let index = catalogue.indexes.into_iter().find(|index| index.id == id && index.stage != Stage::Dropped);
