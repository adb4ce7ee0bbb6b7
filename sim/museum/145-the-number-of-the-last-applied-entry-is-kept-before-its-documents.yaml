title: the number of the last applied entry is kept before its documents
origin: etcd, issue 13766 (the consistent index was not saved in the same transaction as the data)
mechanism: >-
  After a crash no entry may be applied twice, so the number of the last one goes to the disk first, and the documents that it led to
  follow. When the power goes between the two, the node believes that it has applied what it has not: its state lacks those changes, for
  good, and nobody tells it. When it is elected it answers reads without them, and decides on conditions that do not hold.
check: all nodes have the same state after the same entry
campaign: storm run
edits:
  - item: put_documents
    replace: |-
      if !steps.has_room(documents.iter().map(bytes).sum()) {
          steps.put("applied", 0_u64.to_be_bytes());
      }
    with: |-
      if steps.has_room(documents.iter().map(bytes).sum()) {
          steps.put("applied", applied.to_be_bytes());
          steps.next();
      }
