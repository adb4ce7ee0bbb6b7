title: recovery does not sync what it has read
origin: >-
  Rebello and others (ATC 2020): what a process reads back may be in the page cache alone
mechanism: >-
  A killed process leaves unsynced bytes in the page cache. The next process serves them and starts a segment that
  records the old segment's length. A power loss then leaves the old segment shorter than recorded.
check: the database reopens; durability by prefix of a recovery that is interrupted
campaign: storm crashes
edits:
  - item: repair
    replace: |-
      segment.sync().await?;
    with: |-
      drop(segment);
