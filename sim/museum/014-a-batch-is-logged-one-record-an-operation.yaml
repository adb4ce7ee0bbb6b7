title: a batch is logged as one record per operation
origin: >-
  sled 851: an atomic batch was recovered half
mechanism: >-
  Each operation of a batch gets its own WAL record. A power loss can leave a partial batch, which recovery cannot
  distinguish from a complete one.
check: batches are atomic
campaign: storm crashes
edits:
  - item: Writer::append
    replace: |-
      for batch in group {
          assert!(batch.count > 0, "an empty batch must not be logged");
          let place = self.place(buffer.len());
          record::encode(&mut buffer, place, Kind::Batch, batch.first_sequence, self.synced, |buffer| {
              operation::put_payload(buffer, batch.count, batch.encoded);
          });
      }
      assert_eq!(buffer.len(), group_bytes, "the record length differs from the computed length");
    with: |-
      for batch in group {
          assert!(batch.count > 0, "an empty batch must not be logged");
          for (index, one) in operation::iterate(batch.encoded).enumerate() {
              let (place, sequence) = (self.place(buffer.len()), batch.first_sequence.plus(index as u64));
              let mut encoded = Vec::new();
              one.encode(&mut encoded);
              record::encode(&mut buffer, place, Kind::Batch, sequence, self.synced, |buffer| {
                  operation::put_payload(buffer, 1, &encoded);
              });
          }
      }
