title: a write takes the place of what its client did not know
origin: >-
  our own design: values that were written without knowing of each other are kept
mechanism: >-
  The replica that takes a write puts its value in the place of all others, as if the client had read them.
check: lost writes
campaign: storm fuzz scenarios/carts-lose-nothing-that-was-put-in.yaml
edits:
  - item: Siblings::update
    replace: |-
      self.values.retain(|dot, _| !knowing.covers(*dot));
    with: |-
      self.values.retain(|dot, _| !knowing.covers(*dot) && dot.1 == 0);
