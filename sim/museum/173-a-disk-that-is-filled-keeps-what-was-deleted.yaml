title: a rebuild keeps deleted rows
origin: >-
  this design: anti-entropy repair and tombstone GC
mechanism: >-
  An old disk copy is rebuilt with newer rows from other replicas. It keeps and resurrects rows whose tombstones have
  been purged.
check: resurrections
campaign: storm fuzz scenarios/rollback-deleted-siblings.yaml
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
