title: an index is unregistered before its entries are deleted
origin: >-
  this design: an index that is dropped stays in the catalogue until its entries are deleted
mechanism: >-
  Dropping an index removes it from the catalogue first. A node that stops at that point leaks the entries.
check: comes to rest
campaign: storm fuzz scenarios/documents-index-recreate.yaml
edits:
  - item: Replica::drop_index
    replace: |-
      indexes.iter_mut().filter(|index| *index == old).for_each(|index| index.stage = Stage::Dropped);
    with: |-
      indexes.retain(|index| index != old);
