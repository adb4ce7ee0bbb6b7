title: documents that are written while the first index of a keyspace is made are never found by it
origin: >-
  our own design: from the moment that the catalogue names an index every write maintains it
  (cluster/src/replica/indexes/mod.rs)
mechanism: >-
  A write that finds no index returns early, without the condition that the catalogue is still the same when it is
  stored.
check: indexes
campaign: storm fuzz scenarios/documents-written-while-their-first-index-is-made-are-found.yaml
blind: true
edits:
  - item: Replica::with_changed_entries
    replace: |-
      linger(&self.world, "indexes change while a document is written").await;
    with: |-
      linger(&self.world, "indexes change while a document is written").await;
      if indexes.is_empty() {
          return Ok(batch);
      }
