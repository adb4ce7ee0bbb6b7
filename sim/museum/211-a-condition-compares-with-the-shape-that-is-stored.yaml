title: a condition compares with the shape that is stored
origin: >-
  our own design: conditions hold for what a client has read
mechanism: >-
  A client reads a document in its new shape, and compares with that. The old shape is stored still, and the write is refused although nobody has
  changed anything.
check: refused only if need be
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
edits:
  - item: Shared::change
    replace: |-
      && Some(stored) != tried.as_ref()
    with: |-
      && Some(stored) == tried.as_ref()
