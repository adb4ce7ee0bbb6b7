title: a sync does not wait for the background rotation
origin: >-
  this design: a WAL segment is synced in the background
mechanism: >-
  The new segment is synced while the old one and the new name are not, so a power loss takes synced writes.
check: durability by prefix
campaign: storm crashes
edits:
  - item: Writer::sync
    replace: |-
      self.sealing.finished().await?;
    with: ""
