title: a record overstates the synced offset
origin: >-
  this design: each record carries how much of the log was synced when it was written, as a proof for recovery
mechanism: >-
  The record's own offset is stored as the synced offset. Recovery treats an ordinary torn tail as proven corruption and
  refuses to open a healthy database.
check: the database reopens
campaign: storm crashes
edits:
  - item: Writer::append
    replace: |-
      record::encode(&mut buffer, place, Kind::Batch, batch.first_sequence, self.synced, |buffer| {
          operation::put_payload(buffer, batch.count, batch.encoded);
      });
    with: |-
      record::encode(&mut buffer, place, Kind::Batch, batch.first_sequence, place.offset, |buffer| {
          operation::put_payload(buffer, batch.count, batch.encoded);
      });
