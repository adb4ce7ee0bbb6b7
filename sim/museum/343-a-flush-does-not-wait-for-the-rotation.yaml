title: a flush does not wait for the background rotation
origin: >-
  this design: a WAL segment is synced in the background
mechanism: >-
  The manifest starts the WAL at a segment that has no final name yet. After a crash, that segment is missing.
check: durability by prefix
campaign: storm crashes
edits:
  - item: install
    replace: |-
      core.until_sealed().await?;
    with: ""
