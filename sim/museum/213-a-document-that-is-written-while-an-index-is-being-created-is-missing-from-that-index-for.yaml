title: a document written during index creation is never indexed
origin: >-
  this design: the catalogue of indexes is a precondition of every batch that writes a document (replica/indexes/mod.rs,
  with_changed_entries); written from the mechanism alone
mechanism: >-
  A replica reads the index catalogue, computes the entries, and stores the row without requiring an unchanged
  catalogue. If an index is created in between and its build has just passed the key, the row never gets an entry.
check: each replica's indexes are compared with its rows before they are dropped
campaign: storm fuzz scenarios/documents-index-recreate.yaml
blind: true
edits:
  - item: Replica::with_changed_entries
    replace: |-
      let Catalogue { key: catalogue, indexes, at } = self.catalogue().await?;
    with: |-
      let Catalogue { indexes, .. } = self.catalogue().await?;
  - item: Replica::with_changed_entries
    replace: |-
      let mut batch = batch.require(catalogue, at);
    with: |-
      let mut batch = batch;
