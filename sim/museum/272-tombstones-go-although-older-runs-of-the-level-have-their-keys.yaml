title: deleted keys come back after a burst of writes into a young database
origin: >-
  this design: tombstones may go when nothing older lies in the range of a merge
  (engine/lsm/src/compaction/pick/selection.rs)
mechanism: >-
  An intra-level compaction checks only deeper levels for older data, not the older runs of the same level that another
  compaction holds.
check: reads
campaign: storm crashes
blind: true
edits:
  - item: Selection::has_older
    replace: |-
      Place::InPlace => position > last_input,
    with: |-
      Place::InPlace => position.0 > last_input.0,
