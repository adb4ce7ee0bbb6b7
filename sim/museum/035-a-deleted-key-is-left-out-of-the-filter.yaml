title: a deleted key is left out of the filter
origin: >-
  RocksDB HISTORY: keys were missing from a filter, and point reads passed their table by
mechanism: >-
  A table's filter is built only from keys that have a value. A point read skips the table with the tombstone and finds
  the older value below.
check: a get finds what a scan finds
campaign: storm crashes
edits:
  - item: Builder::add
    replace: |-
      if is_new_here
    with: |-
      if is_new_here && entry.value.is_some()
