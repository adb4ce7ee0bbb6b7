title: a client reads a value that it has deleted
origin: >-
  this design: a session remembers the version of all that it has seen (cluster/client/src/requester/session.rs)
mechanism: >-
  The session records the versions of values but not of tombstones. A read below a majority can then be served by a
  replica that missed the delete.
check: read_your_writes
campaign: storm fuzz swarm
blind: true
edits:
  - item: Requester::read
    replace: |-
      self.note(&key, read.result.as_ref().ok().and_then(|read| read.version));
    with: |-
      let is_noted = |read: &&Entry| !read.values.is_empty();
      self.note(&key, read.result.as_ref().ok().filter(is_noted).and_then(|read| read.version));
  - item: Requester::delete_knowing
    replace: |-
      let token = self.token(&key);
      let known = key.clone();
    with: |-
      let token = self.token(&key);
  - item: Requester::delete_knowing
    replace: |-
      self.note_write(&known, deleted)
    with: |-
      {
          self.warnings = deleted.warnings;
          deleted.version
      }
