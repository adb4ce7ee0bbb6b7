title: a delete is skipped if the coordinator lacks the key
origin: a risk in this design (the coordinator looks at its own replica before it issues a timestamp)
mechanism: >-
  Before a write, the coordinator looks up the key locally. If it finds nothing, it acknowledges a delete without
  contacting any replica. But the majority that has the key need not include this node, which may have been partitioned,
  down, slow or unable to read the row. The key stays.
check: an acknowledged delete takes effect
campaign: storm fuzz
edits:
  - item: NewWrite
    replace: |-
      level: Level,
    with: |-
      is_skipped: bool,
      level: Level,
  - item: Coordinator::begin_write
    replace: |-
      let row = Row { stamp, value }.encode();
    with: |-
      let is_skipped = value.is_none() && known.is_none() && replicas.contains(&self.node);
      let row = Row { stamp, value }.encode();
  - item: Coordinator::begin_write
    replace: |-
      Ok(NewWrite { key, row, stamp, level, started, timeout, merges: false })
    with: |-
      Ok(NewWrite { key, row, stamp, is_skipped, level, started, timeout, merges: false })
  - item: Coordinator::store
    replace: |-
      let mut report = ConsistencyReport::new
    with: |-
      if write.is_skipped {
          return (Tried { completed: Completed { result: Ok(write.stamp), report: None }, newer_epoch: None }, None);
      }
      let mut report = ConsistencyReport::new
  - item: Coordinator::begin_update
    replace: |-
      return Ok(NewWrite { key, row, stamp, level, started, timeout, merges: true });
    with: |-
      return Ok(NewWrite { key, row, stamp, is_skipped: false, level, started, timeout, merges: true });
