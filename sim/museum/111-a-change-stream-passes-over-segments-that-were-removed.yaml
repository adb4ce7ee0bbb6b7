title: a change stream skips deleted segments
origin: >-
  From memory: followers of MongoDB's oplog and of etcd's revisions that fell behind the retained history and continued
  past the gap, instead of being told to resync.
mechanism: >-
  A stream pauses at the end of a segment. Writes continue, and flushes delete that segment and later ones. The stream
  treats the missing segment as a skipped number and continues with the next, silently omitting changes instead of
  returning an error.
check: a change stream returns every write from its position in order, or an error
campaign: not known
edits:
  - item: Changes::reopen
    replace: |-
      Err(error) if error.kind == DiskErrorKind::NotFound => self.find().await.map(drop),
    with: |-
      Err(error) if error.kind == DiskErrorKind::NotFound => {
          self.reading = Some((number + 1, None, 0));
          Ok(())
      }
