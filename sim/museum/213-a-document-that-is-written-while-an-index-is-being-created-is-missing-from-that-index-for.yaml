title: a document that is written while an index is being created is missing from that index for ever
origin: >-
  our own design: the catalogue of indexes is a precondition of every batch that writes a document (replica/indexes/mod.rs, with_changed_entries);
  written from the mechanism alone
mechanism: >-
  A replica reads which indexes there are, works out the entries, and stores the row without the condition that the list of indexes is still the same.
  When an index is created between both steps and its build has just passed that key, the row never gets an entry there.
check: each replica's indexes are compared with its rows before they are dropped
campaign: storm fuzz scenarios/an-index-is-made-again-and-again.yaml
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
