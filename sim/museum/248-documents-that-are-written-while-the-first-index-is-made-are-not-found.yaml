title: documents written while a keyspace's first index is created are never indexed
origin: >-
  this design: from the moment that the catalogue names an index every write maintains it
  (cluster/node/src/replica/indexes/mod.rs)
mechanism: >-
  A write that finds no index returns early, without requiring an unchanged catalogue when it is stored.
check: indexes
campaign: storm fuzz scenarios/documents-first-index.yaml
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
