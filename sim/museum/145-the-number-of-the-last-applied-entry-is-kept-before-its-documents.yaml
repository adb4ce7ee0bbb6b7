title: the applied index is persisted before the documents
origin: etcd, issue 13766 (the consistent index was not saved in the same transaction as the data)
mechanism: >-
  To avoid applying an entry twice, the applied index is persisted first and the resulting documents afterwards. After a
  power loss in between, the node silently and permanently lacks those changes. As leader it serves reads and evaluates
  conditions without them.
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
