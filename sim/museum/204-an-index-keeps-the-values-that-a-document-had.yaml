title: an index keeps a document's old values
origin: >-
  this design: entries change in the batch that changes the row
mechanism: >-
  Index entries for the new version are added, but the old ones stay. Queries then visit rows that no longer have the
  value.
check: comes to rest
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
edits:
  - item: Replica::with_changed_entries
    replace: |-
      before.keys().chain(now.keys()).collect();
    with: |-
      now.keys().collect();
