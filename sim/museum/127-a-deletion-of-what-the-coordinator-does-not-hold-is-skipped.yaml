title: a delete is skipped if the coordinator lacks the key
origin: a risk in this design (the coordinator looks at its own replica before it issues a timestamp)
mechanism: >-
  Before a write, the coordinator looks up the key locally. If it finds nothing, it acknowledges a delete without
  contacting any replica. But the majority that has the key need not include this node, which may have been partitioned,
  down, slow or unable to read the row. The key stays.
check: an acknowledged delete takes effect
campaign: storm fuzz
edits:
  - item: Coordinator::begin_write
    replace: |-
      let row = Row { stamp, value: value.clone() }.encode_expiring(options.expiry.and_then(Expiry::time));
    with: |-
      let is_skipped = value.is_none() && replicas.contains(&self.node) && self.known_version(key, &replicas).await.is_none();
      let timeout = if is_skipped { Duration::MAX } else { timeout };
      let row = Row { stamp, value: value.clone() }.encode_expiring(options.expiry.and_then(Expiry::time));
  - item: Coordinator::store
    replace: |-
      let mut report = ConsistencyReport::new
    with: |-
      if write.timeout == Duration::MAX {
          return (Tried { completed: Reported::new(Ok(write.stamp), None), newer_epoch: None }, None);
      }
      let mut report = ConsistencyReport::new
