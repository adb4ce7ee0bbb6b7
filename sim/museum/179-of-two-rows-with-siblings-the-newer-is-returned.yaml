title: a read returns the newer row instead of merging siblings
origin: >-
  this design: concurrent writes are kept as siblings
mechanism: >-
  A read returns the row with the latest write, and omits siblings that only other replicas have.
check: stale reads
campaign: storm fuzz scenarios/siblings-cart-additions.yaml
edits:
  - item: ReadOperation::on_row
    replace: |-
      Merged::Both(both) => self.newest = Some(both),
    with: |-
      Merged::Both(_) => {
          if self.newest.as_ref().is_none_or(|newest| newest.row.stamp < row.row.stamp) {
              self.newest = Some(row);
          }
      }
