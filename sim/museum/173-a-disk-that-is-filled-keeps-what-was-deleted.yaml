title: a disk that is filled keeps what was deleted
origin: >-
  our own design: repair, and how deletions leave the disk
mechanism: >-
  An old copy of a disk is filled with what is newer elsewhere. What was deleted since, and is nowhere any more, it keeps
  and brings back.
check: resurrections
campaign: storm fuzz swarm
edits:
  - item: Replica::take_page
    replace: |-
      if closed == 0 {
          return Ok(taken);
      }
    with: |-
      if closed < u64::MAX {
          return Ok(taken);
      }
