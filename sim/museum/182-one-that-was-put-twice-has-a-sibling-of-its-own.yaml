title: a removed sibling returns with an older row
origin: >-
  this design: concurrent writes are kept as siblings
mechanism: >-
  Merging two rows keeps every value in either, including one that the other had replaced.
check: converged
campaign: storm fuzz scenarios/siblings-cart-additions.yaml
edits:
  - item: Siblings::merge
    replace: |-
      merged.values.retain(|dot, _| other.values.contains_key(dot) || !other.seen.covers(*dot));
    with: |-
      merged.values.retain(|dot, _| other.values.contains_key(dot) || !other.seen.covers(*dot) || dot.1 > 0);
