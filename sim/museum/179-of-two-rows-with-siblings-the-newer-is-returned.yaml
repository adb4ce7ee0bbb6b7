title: of two rows with siblings the newer is returned
origin: >-
  our own design: values that were written without knowing of each other are kept
mechanism: >-
  A read takes the row with the latest write, and what only the others have is missing in its answer.
check: stale reads
campaign: storm fuzz scenarios/carts-lose-nothing-that-was-put-in.yaml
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
