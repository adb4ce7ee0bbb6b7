title: a batch is logged one record an operation
origin: >-
  sled 851: an atomic batch was recovered half
mechanism: >-
  Every operation of a batch becomes a record of its own in the log. A power loss that keeps some of them leaves
  half a batch, which recovery cannot tell from a whole one.
check: batches are whole
campaign: storm crashes
edits:
  - item: Writer::append
    replace: |-
      for batch in group {
          assert!(batch.count > 0, "a batch without operations has no place in the log");
          let place = self.place(buffer.len());
          record::encode(&mut buffer, place, Kind::Batch, batch.first_sequence, self.synced, |buffer| {
              operation::put_payload(buffer, batch.count, batch.encoded);
          });
      }
      assert_eq!(buffer.len(), group_bytes, "a record took other bytes than announced");
    with: |-
      for batch in group {
          assert!(batch.count > 0, "a batch without operations has no place in the log");
          for (index, one) in operation::iterate(batch.encoded).enumerate() {
              let (place, sequence) = (self.place(buffer.len()), batch.first_sequence.plus(index as u64));
              let mut encoded = Vec::new();
              one.encode(&mut encoded);
              record::encode(&mut buffer, place, Kind::Batch, sequence, self.synced, |buffer| {
                  operation::put_payload(buffer, 1, &encoded);
              });
          }
      }
