title: a delete leaves no stamp behind
origin: >-
  Scylla 9219 and many more: a tombstone that is dropped before every replica has it lets the dead rise
mechanism: >-
  A replica deletes the row where it should store a row without a value. A replica that missed the delete has
  the newest version again, and spreads it.
check: lost writes; stale reads; no resurrection
campaign: storm run over the library
edits:
  - item: Replica::put
    replace: |-
      let batch = Batch::new().put(engine_key.clone(), &new.stored).require(engine_key.clone(), expected);
    with: |-
      let batch = match new.row.value {
          Some(_) => Batch::new().put(engine_key.clone(), &new.stored),
          None => Batch::new().delete(engine_key.clone()),
      };
      let batch = batch.require(engine_key.clone(), expected);
  - item: Replica::put
    replace: |-
      let batch = if new.row.value.is_none() { batch.as_deletion() } else { batch };
    with: ""
