title: after a power failure a database refuses to open, although nothing that was acknowledged is damaged
origin: >-
  this design: an intact record after an unreadable position proves corruption only if that position was synced
  (engine/lsm/src/wal/reader.rs)
mechanism: >-
  A record whose synced offset equals the unreadable position counts as proof of corruption, not only one whose offset
  is past it. Records in a group share a synced offset, so an ordinary torn tail is reported as corrupt.
check: the database reopens
campaign: storm crashes
blind: true
edits:
  - item: Reader::evidence
    replace: |-
      evidence.proven_by_record |= header.synced_offset > offset;
    with: |-
      evidence.proven_by_record |= header.synced_offset >= offset;
