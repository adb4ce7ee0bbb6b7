title: a condition compares with the stored schema version
origin: >-
  this design: conditions hold for what a client has read
mechanism: >-
  A client reads a document in the new schema and uses it in a condition. The old schema is still stored, so the write
  is rejected although nothing changed.
check: refused only if need be
campaign: storm fuzz scenarios/documents-index-recreate.yaml
edits:
  - item: is_served_as
    replace: |-
      let served = rules.serve(stored.clone());
    with: |-
      let served = stored.value.clone();
