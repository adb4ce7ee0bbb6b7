title: two compactions share their inputs
origin: >-
  RocksDB HISTORY; LevelDB issue 178: two compactions with the same inputs brought deletes back
mechanism: >-
  The conflict check between two compactions compares their outputs but not their input tables.
check: no panic; reads after compaction
campaign: storm crashes
edits:
  - item: Claim::conflicts
    replace: |-
      meet || self.tables.iter().any(|number| other.uses(*number))
    with: |-
      meet
