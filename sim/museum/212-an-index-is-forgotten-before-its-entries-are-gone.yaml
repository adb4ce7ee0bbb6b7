title: an index is forgotten before its entries are gone
origin: >-
  our own design: an index that is dropped stays in the catalogue until its entries are deleted
mechanism: >-
  Dropping an index takes it out of the catalogue first. A node that stops there never deletes its entries, and nobody knows of them.
check: comes to rest
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
edits:
  - item: Replica::drop_index
    replace: |-
      indexes.iter_mut().filter(|index| *index == old).for_each(|index| index.stage = Stage::Dropped);
    with: |-
      indexes.retain(|index| index != old);
