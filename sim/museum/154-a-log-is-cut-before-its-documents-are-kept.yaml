title: a log is cut before its documents are kept
origin: our own, of 2026 (drawn scenarios found it as soon as logs were cut early now and then); etcd, issue 13766, is its kin
mechanism: >-
  A long log is cut: a snapshot stands for its beginning, and the entries go. The documents that they led to follow a moment later. When
  the power goes between the two, the node finds documents that lack some changes, and no entry any more that would make them. It takes a
  log that is cut, and a crash within the time of one sync.
check: a node comes back with what it had
campaign: storm fuzz swarm
edits:
  - item: Store::open
    replace: |-
      if found.applied < found.stored.snapshot.index
    with: |-
      if found.applied == 0 && found.stored.snapshot.index > 0
  - item: Store::compact
    replace: |-
      put_documents(&mut steps, documents);
    with: |-
      steps.next();
      put_documents(&mut steps, documents);
