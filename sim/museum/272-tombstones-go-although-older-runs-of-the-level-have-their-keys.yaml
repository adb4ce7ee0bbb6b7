title: deleted keys come back after a burst of writes into a young database
origin: >-
  our own design: tombstones may go when nothing older lies in the range of a merge
  (engine/src/compaction/pick/selection.rs)
mechanism: >-
  For merges within a level only deeper levels are looked at, and not the older runs of the same level, which another
  merge holds.
check: reads
campaign: storm crashes
blind: true
edits:
  - item: Selection::has_older
    replace: |-
      Place::InPlace => position > last_input,
    with: |-
      Place::InPlace => position.0 > last_input.0,
