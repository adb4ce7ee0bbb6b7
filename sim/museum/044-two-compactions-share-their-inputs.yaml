title: two compactions share their inputs
origin: >-
  RocksDB HISTORY; LevelDB issue 178: two compactions with the same inputs brought deletes back
mechanism: >-
  Whether two jobs are in each other's way is asked of where their outputs go, and not of the tables that they
  read.
check: no panic; reads after compaction
campaign: storm crashes
edits:
  - item: Claim::conflicts
    replace: |-
      meet || self.tables.iter().any(|number| other.uses(*number))
    with: |-
      meet
