title: a torn tail is cut and not kept
origin: >-
  our own design: what recovery cuts off is set aside first, for whoever must find out what it was
mechanism: >-
  A condition the wrong way round: the tail is copied only where a copy exists already. Recovery reports where
  the tail is kept, and nothing is there.
check: the torn tail that recovery reports is in the file that it names
campaign: storm crashes
edits:
  - item: set_aside_tail
    replace: |-
      && !exists(disk, tail).await?
    with: |-
      && exists(disk, tail).await?
