title: a write-back is subject to the clock check
origin: >-
  Cassandra: repair of rows that validation refuses; this design: a row that any replica has accepted is never validated
  again
mechanism: >-
  A write-back is sent as a new write. A replica that finds its timestamp too far ahead rejects it, so the key is
  unreadable until that time.
check: availability of reads
campaign: storm run over the library
edits:
  - item: repair
    replace: |-
      ReplicaRequest::Put(ReplicaPut { key, row: row.stored.clone(), origin: Origin::Repair.to_wire() })
    with: |-
      ReplicaRequest::Put(ReplicaPut { key, row: row.stored.clone(), origin: Origin::New.to_wire() })
