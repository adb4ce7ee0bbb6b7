title: a torn tail is not truncated
origin: >-
  cqlite 1390: appending after a torn tail made acknowledged writes unreachable
mechanism: >-
  Recovery copies the torn tail of the WAL but does not truncate it. The next segment records its predecessor's length
  without the tail, so the following open fails with mid-log corruption.
check: the database reopens
campaign: storm crashes
edits:
  - item: set_aside_tail
    replace: |-
      segment.truncate(offset).await?;
    with: ""
