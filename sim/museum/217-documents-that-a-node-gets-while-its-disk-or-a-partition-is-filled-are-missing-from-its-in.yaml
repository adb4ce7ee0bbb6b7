title: documents that a node gets while its disk or a partition is filled are missing from its indexes
origin: >-
  our own design: whatever brings a row brings its entries in the same batch (replica/fill.rs, take); written from the mechanism alone
mechanism: >-
  Rows that arrive by filling are stored without entries, as if the index were built afterwards anyway. Where the index is built already, or its build
  has passed that partition, the entries never come, and once enough replicas were moved or replaced queries miss those documents.
check: each replica's indexes are compared with its rows
campaign: storm fuzz scenarios/documents-that-move-are-found.yaml
blind: true
edits:
  - item: Replica::take
    replace: |-
      batch = self.with_entries(batch, key, before.as_ref(), Some(&new)).await?;
    with: |-
      if !fills {
          batch = self.with_entries(batch, key, before.as_ref(), Some(&new)).await?;
      }
