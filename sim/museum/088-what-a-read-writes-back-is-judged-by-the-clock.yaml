title: what a read writes back is judged by the clock
origin: >-
  Cassandra: repair of rows that validation refuses; our own design: what some replica has accepted is never
  judged again
mechanism: >-
  A write-back is sent as a new write. A replica whose clock finds its stamp too far ahead refuses it, so the
  key cannot be read until that time.
check: availability of reads
campaign: storm run over the library
edits:
  - item: repair
    replace: |-
      Body::ReplicaPut(ReplicaPut { key, row: row.stored.clone(), origin: Origin::Repair.to_wire() })
    with: |-
      Body::ReplicaPut(ReplicaPut { key, row: row.stored.clone(), origin: Origin::New.to_wire() })
