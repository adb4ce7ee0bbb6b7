title: an old disk copy keeps its rows where the other replicas have none
origin: >-
  this design: what was deleted does not come back after its deletion was purged
mechanism: >-
  A disk restored from an old copy is rebuilt page by page, dropping rows that the others have deleted. Empty pages are
  skipped, so where all keys were deleted and their tombstones purged, the old values are served again.
check: deleted keys return
campaign: storm fuzz swarm
edits:
  - item: Replica::take_page
    replace: |-
      if closed == 0 {
          return Ok(taken);
      }
    with: |-
      if closed == 0 || rows.is_empty() {
          return Ok(taken);
      }
