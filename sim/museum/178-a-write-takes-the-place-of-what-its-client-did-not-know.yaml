title: a write replaces siblings outside its causal context
origin: >-
  this design: concurrent writes are kept as siblings
mechanism: >-
  The replica that accepts a write replaces all siblings, as if the client had read them.
check: lost writes
campaign: storm fuzz scenarios/siblings-cart-additions.yaml
edits:
  - item: Siblings::update
    replace: |-
      self.values.retain(|dot, _| !knowing.covers(*dot));
    with: |-
      self.values.retain(|dot, _| !knowing.covers(*dot) && dot.1 == 0);
