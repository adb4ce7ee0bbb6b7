title: after a power failure a database refuses to open, although nothing that was acknowledged is damaged
origin: >-
  our own design: a whole record behind an unreadable place proves damage only if that place was synced
  (engine/src/wal/reader.rs)
mechanism: >-
  A record that was synced up to the unreadable place is taken for a proof, not only one behind it. Two records of a
  group have the same synced offset, so that an ordinary torn tail is called corrupt.
check: opens again
campaign: storm crashes
blind: true
edits:
  - item: Reader::evidence
    replace: |-
      evidence.proven_by_record |= header.synced_offset > offset;
    with: |-
      evidence.proven_by_record |= header.synced_offset >= offset;
