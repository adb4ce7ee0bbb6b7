title: streamed documents are missing from a node's indexes
origin: >-
  this design: a row and its index entries are always written in one batch (replica/streaming.rs, take); written from the
  mechanism alone
mechanism: >-
  Rows that arrive by streaming are stored without index entries. If the index is already built, or its build has passed
  the partition, the entries are never added. Once enough replicas are moved or replaced, queries miss those documents.
check: each replica's indexes are compared with its rows
campaign: storm fuzz scenarios/documents-index-rebalance.yaml
blind: true
edits:
  - item: Replica::take_distinct
    replace: |-
      batch = self.with_entries(batch, key, before.as_ref(), Some(&new)).await?;
    with: |-
      if !fills {
          batch = self.with_entries(batch, key, before.as_ref(), Some(&new)).await?;
      }
