title: a keyspace that is created again under its name has rows of the old one
origin: >-
  Cassandra before 2.1 (palantir/atlasdb, issue 431): a table that was dropped and created again under its name could have rows of the
  old one, because its identity followed from the name
mechanism: >-
  The name of a dropped keyspace may be used again, and gets its number back, which is in front of its keys. Rows that some nodes have not
  removed yet, or that were written through a node that had not heard of the removal, are in the new keyspace.
check: it comes to rest
campaign: storm fuzz scenarios/a-new-keyspace-has-nothing-of-a-dropped-one.yaml
edits:
  - item: Metadata::create_keyspace
    replace: |-
      if self.keyspaces().was_removed(name) {
          return Err(Refused::KeyspaceWasRemoved(name.to_string()));
      }
    with: |-
      let before: Option<u32> = self.table.get(&format!("removed/{name}"));
      self.table.remove(&format!("removed/{name}"));
  - item: Metadata::create_keyspace
    replace: |-
      let id = self.new_keyspace_id()?;
    with: |-
      let id = before.map_or_else(|| self.new_keyspace_id(), Ok)?;
