title: a torn tail is truncated without being saved
origin: >-
  this design: what recovery cuts off is saved first, for diagnosis
mechanism: >-
  An inverted condition copies the tail only if a copy already exists. Recovery reports a path for the saved tail, but
  no file is there.
check: the torn tail that recovery reports is in the file that it names
campaign: storm crashes
edits:
  - item: set_aside_tail
    replace: |-
      && !exists(disk, tail).await?
    with: |-
      && exists(disk, tail).await?
