title: a table is not verified against the manifest
origin: >-
  CORDS (Ganesan and others, FAST 2017): a stale or foreign file with valid checksums was trusted; this design: the
  manifest holds the set-hash of every table
mechanism: >-
  The entry hash in the manifest is not compared with the table's. A table from another directory with the same number
  and shape is accepted.
check: >-
  foreign table: reads are correct or fail
campaign: storm crashes
edits:
  - item: open_table
    replace: |-
      table.properties().tally.set_hash != record.set_hash
    with: |-
      false
