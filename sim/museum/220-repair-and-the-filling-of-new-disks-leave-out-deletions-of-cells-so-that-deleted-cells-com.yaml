title: repair and rebuild omit cell tombstones, so deleted cells return
origin: >-
  this design: deletions count as something that others depend on (cells/pick.rs, Picked::Counts; replica/cells.rs,
  leave_out_dropped); written from the mechanism alone
mechanism: >-
  Only cells visible to a reader are compared and copied, without tombstones. A replica that was down during a deletion
  never gets it by repair. Together with a new disk, which also lacks tombstones, it forms a majority that returns the
  deleted cell.
check: replicas reported as in sync are equal
campaign: storm fuzz scenarios/columns-missed-delete.yaml
blind: true
edits:
  - item: Replica::leave_out_dropped
    replace: |-
      if picker.pick(&key[PREFIX_BYTES..], row.stamp, row.value.is_none()) != Picked::Passed
    with: |-
      if picker.pick(&key[PREFIX_BYTES..], row.stamp, row.value.is_none()) == Picked::Taken
