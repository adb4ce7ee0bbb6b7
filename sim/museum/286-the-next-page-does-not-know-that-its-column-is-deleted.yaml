title: cells of a deleted column are back on the second page
origin: >-
  our own design: a page begins with the deletions around its first cell (cluster/src/replica/cells.rs)
mechanism: >-
  A page that begins in the middle of a column looks up the deletions of its row and family, but not that of the
  column, which stands in front of the cells.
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
