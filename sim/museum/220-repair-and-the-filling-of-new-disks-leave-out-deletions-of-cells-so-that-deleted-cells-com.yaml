title: repair and the filling of new disks leave out deletions of cells, so that deleted cells come back
origin: >-
  our own design: deletions count as something that others depend on (cells/pick.rs, Picked::Counts; replica/cells.rs, leave_out_dropped); written from
  the mechanism alone
mechanism: >-
  Of a partition's cells only those are compared and copied that a reader would get, without the deletions. A replica that was away during a deletion
  never hears of it by repair, and with a new disk, which has no deletions either, it makes up a majority that returns the deleted cell.
check: what the nodes call equal is equal
campaign: storm fuzz scenarios/deleted-cells-stay-deleted-where-that-was-missed.yaml
blind: true
edits:
  - item: Replica::leave_out_dropped
    replace: |-
      if picker.pick(&key[PREFIX_BYTES..], row.stamp, row.value.is_none()) != Picked::Passed
    with: |-
      if picker.pick(&key[PREFIX_BYTES..], row.stamp, row.value.is_none()) == Picked::Taken
