title: a deletion of what the coordinator does not hold is skipped
origin: our own design invites it (the coordinator looks at its own replica before it gives out a stamp)
mechanism: >-
  Before a write the coordinator looks up the key in its own replica. When there is nothing, it takes a deletion for done and
  asks nobody. But a write is acknowledged by a majority, which need not include this node: it was cut off or down, its disk
  was slower, or it could not read the row. The client is told that the key is deleted, and the key stays.
check: an acknowledged deletion holds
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
