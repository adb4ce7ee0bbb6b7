title: a delete leaves no tombstone
origin: >-
  Scylla 9219 and many more: a tombstone that is dropped before every replica has it resurrects deleted data
mechanism: >-
  A replica removes the row instead of storing a tombstone. A replica that missed the delete then has the newest
  version, and propagates it.
check: lost writes; stale reads; no resurrection
campaign: storm run over the library
edits:
  - item: Replica::put
    replace: |-
      let batch = Batch::new().put(&engine_key, &new.stored).require(&engine_key, expected).as_read_at(read_at);
    with: |-
      let batch = match new.row.value {
          Some(_) => Batch::new().put(engine_key.clone(), &new.stored),
          None => Batch::new().delete(engine_key.clone()),
      };
      let batch = batch.require(engine_key.clone(), expected).as_read_at(read_at);
  - item: Replica::put
    replace: |-
      let batch = if new.row.value.is_none() { batch.as_deletion() } else { batch };
    with: ""
