title: a query asks an index that is being built
origin: >-
  our own design: a replica refuses queries by an index that it has not built
mechanism: >-
  An index answers from the moment that it is known. Documents that the build has not reached yet are missing.
check: stale_reads
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
edits:
  - item: Replica::scan_index
    replace: |-
      let index = catalogue.indexes.into_iter().find(|index| index.id == id && index.stage == Stage::Built);
    with: |-
      let index = catalogue.indexes.into_iter().find(|index| index.id == id && index.stage != Stage::Dropped);
