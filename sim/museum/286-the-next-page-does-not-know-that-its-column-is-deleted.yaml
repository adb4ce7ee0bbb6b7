title: cells of a deleted column reappear on the second page
origin: >-
  this design: a page begins with the deletions around its first cell (cluster/node/src/replica/cells.rs)
mechanism: >-
  A page that starts inside a column looks up the row and family tombstones, but not the column tombstone, which sorts
  before the cells.
check: stale reads; monotonic reads
campaign: storm fuzz swarm
blind: true
edits:
  - item: Replica::pick_from
    replace: |-
      picker.pick(&key, stamp, true);
    with: |-
      if Scopes::of(&key).column > 0 {
          // That of a column stands right in front of its cells, and is read with them.
          continue;
      }
      picker.pick(&key, stamp, true);
