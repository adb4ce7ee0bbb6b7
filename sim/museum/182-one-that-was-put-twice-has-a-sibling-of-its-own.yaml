title: what was removed comes back with an older row
origin: >-
  our own design: values that were written without knowing of each other are kept
mechanism: >-
  Two rows are merged by keeping every value that either has, also one that the other had replaced.
check: converged
campaign: storm fuzz scenarios/carts-lose-nothing-that-was-put-in.yaml
edits:
  - item: Siblings::merge
    replace: |-
      merged.values.retain(|dot, _| other.values.contains_key(dot) || !other.seen.covers(*dot));
    with: |-
      merged.values.retain(|dot, _| other.values.contains_key(dot) || !other.seen.covers(*dot) || dot.1 > 0);
