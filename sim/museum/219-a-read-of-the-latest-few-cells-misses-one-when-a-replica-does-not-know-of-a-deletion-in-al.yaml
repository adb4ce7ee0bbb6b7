title: a read of the latest few cells misses one when a replica does not know of a deletion, in all columns but the last
origin: >-
  our own design: answers that end short are asked for again with whole columns (coordinator/cells.rs, ends_short); written from the mechanism alone
mechanism: >-
  A replica that has enough cells of a column sends no more of it, and when one of them turns out to be deleted on another replica, the column must be
  asked for again; here this is noticed at the end of the answer only, not at the end of each column. When one replica missed a deletion and the other
  an older cell, that acknowledged cell is left out.
check: stale reads of cells
campaign: storm fuzz scenarios/deleted-cells-stay-deleted-where-that-was-missed.yaml
blind: true
edits:
  - item: merge
    replace: |-
      is_short |= ends_short(column, was_full);
      (column, was_full) = (this, false);
    with: |-
      (column, was_full) = (this, false);
