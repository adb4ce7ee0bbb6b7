title: a new manifest forgets the keyspaces
origin: >-
  RocksDB HISTORY: a flush over several keyspaces left one out, and a rolled manifest lacked state
mechanism: >-
  The edit that begins a manifest names tables and log, and not the keyspaces. After the next opening a keyspace
  with data has no name.
check: a keyspace that is written to has its name
campaign: storm crashes
edits:
  - item: VersionState::everything
    replace: |-
      keyspaces: self.keyspaces.clone(),
    with: ""
