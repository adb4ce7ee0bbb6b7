title: releasing one snapshot unregisters another
origin: this design; the classic mistake of using a list's length as an id
mechanism: >-
  Snapshots with the same sequence number and time are identified by the snapshot count at creation. After one is
  dropped, the next reuses a live snapshot's id and replaces it in the list. Dropping either unregisters both, and
  compactions drop versions that the other still reads.
check: >-
  a snapshot shows the same data for as long as it is held, whatever is flushed and merged meanwhile
campaign: not known
edits:
  - item: Registry::take
    replace: |-
      Place { sequence: published(), taken: now, number }
    with: |-
      Place { sequence: published(), taken: now, number: live.len() as u64 }
