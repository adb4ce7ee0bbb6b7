title: a record says that what is before it was synced, and it was not
origin: >-
  our own design: each record carries how much of the log was synced when it was written, as a proof for
  recovery
mechanism: >-
  The offset of the record is written where the synced offset belongs. Recovery takes an ordinary torn tail for
  proven corruption, and a sound database stays shut.
check: opens again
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
