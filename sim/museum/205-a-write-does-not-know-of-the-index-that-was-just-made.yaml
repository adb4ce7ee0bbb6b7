title: a write misses a newly created index
origin: >-
  the window between "an index exists" and "every write maintains it", for which F1 (Rae et al. 2013) has states in between
mechanism: >-
  A write reads the index catalogue, and another index is created before the write is stored. The index build has
  already passed the row.
check: comes to rest
campaign: storm fuzz scenarios/documents-index-recreate.yaml
edits:
  - item: Replica::with_changed_entries
    replace: |-
      let mut batch = batch.require(catalogue, at);
    with: |-
      let mut batch = batch;
      drop((catalogue, at));
