title: a recreated keyspace has rows of the dropped one
origin: >-
  Cassandra before 2.1 (palantir/atlasdb, issue 431): a table that was dropped and created again under its name could have rows of the
  old one, because its identity followed from the name
mechanism: >-
  A keyspace recreated under the same name gets its old id, which prefixes its keys. Rows that some nodes have not yet
  removed, or that were written through a node unaware of the drop, appear in the new keyspace.
check: it comes to rest
campaign: storm fuzz scenarios/keyspace-drop-and-recreate.yaml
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
