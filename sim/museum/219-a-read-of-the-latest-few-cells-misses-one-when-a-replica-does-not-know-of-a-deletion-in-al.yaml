title: a read of the latest cells misses one when a replica lacks a tombstone, except in the last column
origin: >-
  this design: short responses are re-requested with whole columns (kinds/wide/merge.rs, ends_short); written from the
  mechanism alone
mechanism: >-
  A replica stops sending a column at the cell limit. If one of those cells is deleted on another replica, the column
  must be re-read, but the mutant checks this only for the last column. If one replica missed a deletion and the other
  an older cell, that acknowledged cell is omitted.
check: stale reads of cells
campaign: storm fuzz scenarios/columns-missed-delete.yaml
blind: true
edits:
  - item: merge
    replace: |-
      is_short |= ends_short(column, was_full);
      (column, was_full) = (this, false);
    with: |-
      (column, was_full) = (this, false);
