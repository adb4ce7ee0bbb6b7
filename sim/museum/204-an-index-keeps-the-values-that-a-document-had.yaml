title: an index keeps the values that a document had
origin: >-
  our own design: entries change in the batch that changes the row
mechanism: >-
  The entries of a new version are added, and those of the old one stay. A query then looks at rows that have the value no longer.
check: comes to rest
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
edits:
  - item: Replica::with_changed_entries
    replace: |-
      for entry in before.symmetric_difference(&now)
    with: |-
      for entry in now.difference(&before)
