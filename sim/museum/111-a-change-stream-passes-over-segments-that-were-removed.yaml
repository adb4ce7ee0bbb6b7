title: a change stream passes over segments that were removed
origin: >-
  From memory: followers of MongoDB's oplog and of etcd's revisions that fell behind what was kept and went on
  behind the gap, where they had to be told to begin anew.
mechanism: >-
  A stream has read a segment up to its end of then and pauses. Writes go on, memtables are flushed, the segment
  and some behind it are removed. The stream finds its segment missing, takes that for a number that was skipped,
  and goes on with the next one there is: changes are left out without a word, instead of the error that they are
  gone.
check: >-
  a change stream gives every write from its position on, in order, or says that they are gone
campaign: not known
edits:
  - item: Changes::reopen
    replace: |-
      Err(error) if error.kind == DiskErrorKind::NotFound => self.find().await,
    with: |-
      Err(error) if error.kind == DiskErrorKind::NotFound => {
          self.reading = Some((number + 1, None, 0));
          Ok(())
      }
