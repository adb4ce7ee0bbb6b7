title: the Raft log is compacted before the documents are persisted
origin: >-
  a Stormglass bug of 2026, found by generated scenarios once logs were sometimes compacted early; etcd, issue 13766, is
  similar
mechanism: >-
  Log compaction replaces a prefix with a snapshot, and the resulting documents are persisted just afterwards. After a
  power loss in between, the documents lack changes whose entries are gone. Needs a crash within one sync of a
  compaction.
check: a node restarts with its previous state
campaign: storm fuzz scenarios/metadata-log-compaction-crash.yaml
edits:
  - item: Found::from_records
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
