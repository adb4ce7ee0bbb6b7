title: a write does not know of the index that was just made
origin: >-
  the window between "an index exists" and "every write maintains it", for which F1 (Rae et al. 2013) has states in between
mechanism: >-
  A write reads which indexes there are, and another one is made before it is stored. Its build has passed the row by then.
check: comes to rest
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
edits:
  - item: Replica::with_changed_entries
    replace: |-
      let mut batch = batch.require(catalogue, at);
    with: |-
      let mut batch = batch;
      drop((catalogue, at));
