title: concurrent creation of a keyspace creates two
origin: >-
  Cassandra, concurrent CREATE TABLE IF NOT EXISTS (CASSANDRA-10699 and its like, from memory): two ids for one name, and what was
  written under the first is gone
mechanism: >-
  The name is looked up before taking the manifest lock, but not again afterwards. The second caller assigns a new id to
  the name. The first keeps writing under its own id, which no name maps to.
check: an acknowledged write is readable through the keyspace's name, also after a restart
campaign: not known
edits:
  - item: Core::keyspace
    replace: |-
      let known = || self.keyspaces.lock().get(name).copied();
      if let Some(number) = known() {
          return Ok(Keyspace(number));
      }
    with: |-
      let known = self.keyspaces.lock().get(name).copied();
      if let Some(number) = known {
          return Ok(Keyspace(number));
      }
  - item: Core::keyspace
    replace: |-
      let mut manifest = self.manifest.lock().await;
      // Somebody may have made it while we waited.
      if let Some(number) = known() {
          return Ok(Keyspace(number));
      }
    with: |-
      let mut manifest = self.manifest.lock().await;
