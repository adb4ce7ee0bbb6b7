title: a client reads a value again that it has deleted itself
origin: >-
  our own design: a session remembers the version of all that it has seen (cluster/src/client/session.rs)
mechanism: >-
  The client remembers the versions of values, and not those of deletions. A read below a majority may then be
  answered by a replica that has missed the deletion.
check: read_your_writes
campaign: storm fuzz swarm
blind: true
edits:
  - item: Client::get_all
    replace: |-
      self.note(&key, read.result.as_ref().ok().and_then(|read| read.version));
    with: |-
      let is_noted = |read: &&Values| !read.values.is_empty();
      self.note(&key, read.result.as_ref().ok().filter(is_noted).and_then(|read| read.version));
  - item: Client::delete_knowing
    replace: |-
      let (token, known) = (self.token(&key), key.clone());
    with: |-
      let token = self.token(&key);
  - item: Client::delete_knowing
    replace: |-
      let deleted = self.ask(body, timeout, |reply| version(reply.version)?.ok_or_else(malformed)).await;
      self.note(&known, deleted.result.as_ref().ok().copied());
      deleted
    with: |-
      self.ask(body, timeout, |reply| version(reply.version)?.ok_or_else(malformed)).await
