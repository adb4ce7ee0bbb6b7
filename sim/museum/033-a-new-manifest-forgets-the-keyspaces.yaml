title: a new manifest omits the keyspaces
origin: >-
  RocksDB HISTORY: a flush over several keyspaces left one out, and a rolled manifest lacked state
mechanism: >-
  The first edit of a manifest lists the tables and the WAL but not the keyspaces. After the next open, a keyspace with
  data has no name.
check: a keyspace that is written to has its name
campaign: storm crashes
edits:
  - item: VersionState::everything
    replace: |-
      keyspaces: self.keyspaces.clone(),
    with: ""
