title: an undone migration does not reach the feed
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A reader has copied rows that were converted only for that read. After the undo they need no backfill, so the copy
  keeps them.
check: reference models
campaign: storm fuzz scenarios/fixed/transactions-beside-keyspace-changes.yaml
edits:
  - item: Backfill::reshape_page
    replace: |-
      progress.passes == 0
    with: |-
      progress.passes == u64::MAX
