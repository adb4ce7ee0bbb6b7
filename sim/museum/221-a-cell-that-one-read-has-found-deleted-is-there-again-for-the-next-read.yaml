title: a cell that one read has found deleted is there again for the next read
origin: >-
  our own design: a deletion that too few replicas hold is read again by itself, which writes it back (coordinator/cells.rs, Merged::Differs with
  false); written from the mechanism alone
mechanism: >-
  A deletion that only one of the replicas asked holds decides what the reader gets, but is not written back to the others any more. When its writer has
  failed half-way, the next read that asks the other replicas returns the cell again.
check: what was found deleted stays so for later reads
campaign: storm fuzz scenarios/deleted-cells-stay-deleted-where-that-was-missed.yaml
blind: true
edits:
  - item: merge
    replace: |-
      _ if is_held => {}
      _ => cells.push(Merged::Hides(key.clone(), newest.stamp)),
    with: |-
      _ => {}
