title: two who make a keyspace at once get two
origin: >-
  Cassandra, concurrent CREATE TABLE IF NOT EXISTS (CASSANDRA-10699 and its like, from memory): two ids for one name, and what was
  written under the first is gone
mechanism: >-
  Whether the name is known is asked before the manifest is waited for, and not again afterwards. The second of two callers
  gives the name a new number. The first goes on writing under its own, which no name leads to any more.
check: >-
  an acknowledged write can be read by everybody who opens the keyspace by its name, also after a restart
campaign: not known
edits:
  - item: Core::keyspace
    replace: |-
      let known = || self.keyspaces.lock().unwrap_or_else(PoisonError::into_inner).get(name).copied();
      if let Some(number) = known() {
          return Ok(Keyspace(number));
      }
    with: |-
      let known = self.keyspaces.lock().unwrap_or_else(PoisonError::into_inner).get(name).copied();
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
