title: a disk from the past keeps its old rows where the other replicas have none left
origin: >-
  our own design: what was deleted does not come back after its deletion was purged
mechanism: >-
  A disk that was restored from an old copy is filled page by page, and loses what the others have deleted since. A page
  without any row is skipped, so that where every key was deleted, and the deletions are purged, the old values stay and are
  served again.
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
