title: a cell that one read found deleted reappears in the next
origin: >-
  this design: a deletion that too few replicas hold is read again by itself, which writes it back
  (kinds/wide/merge.rs, Merged::Differs with false); written from the mechanism alone
mechanism: >-
  A tombstone on only one of the queried replicas decides the result, but is not written back. If its write failed
  partway, the next read of the other replicas returns the cell.
check: what was found deleted stays so for later reads
campaign: storm fuzz scenarios/columns-missed-delete.yaml
blind: true
edits:
  - item: merge
    replace: |-
      _ if is_held => {}
      _ => cells.push(Merged::Hides(key.clone(), newest.stamp)),
    with: |-
      _ => {}
