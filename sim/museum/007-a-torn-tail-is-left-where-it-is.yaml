title: a torn tail is left where it is
origin: >-
  cqlite 1390: appending after a torn tail made acknowledged writes unreachable
mechanism: >-
  Recovery copies the torn end of the log and does not cut it off. The next segment says how long its
  predecessor is without it, so the opening after this one finds damage in the middle of the log and refuses.
check: opens again
campaign: storm crashes
edits:
  - item: set_aside_tail
    replace: |-
      segment.truncate(offset).await?;
    with: ""
