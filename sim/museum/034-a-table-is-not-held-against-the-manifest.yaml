title: a table is not held against the manifest
origin: >-
  CORDS (Ganesan and others, FAST 2017): a stale or foreign file with valid checksums was trusted; our own
  design: the manifest holds the set-hash of every table
mechanism: >-
  The hash of the entries that the manifest holds is not compared with that of the table. A table of another
  directory, with the same number and shape, passes.
check: >-
  foreign table: what is read is right, or refused
campaign: storm crashes
edits:
  - item: open_table
    replace: |-
      if table.properties().tally.set_hash != record.set_hash {
          return Err(corrupt(Fault::NotTheTable { what: "the set-hash of its entries" }, entry.length_bytes));
      }
    with: ""
